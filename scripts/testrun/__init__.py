"""The parts of scripts/test. All paths are relative to the root of the checkout, which is the working directory.

  steps      runs the steps of `make test` and `make check`, one after the other
  suites     lists the suites of `make test-all`, and divides them into jobs
  scheduler  runs jobs side by side, as far as the CPUs permit
  supervise  runs one job, and ends all its processes
  junit      reads JUnit's reports
  results    stores the results of steps and jobs by commit, and writes the report
"""
