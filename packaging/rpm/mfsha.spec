# Compiles nothing: `packaging/build` has already staged the files.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w6.xzdio
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global _buildhost localhost

Name: mfsha
Version: @VERSION@
Release: 1
Summary: @SUMMARY@
License: Apache-2.0 AND MIT AND BSD-2-Clause AND BSD-3-Clause AND GPL-2.0-only WITH Classpath-exception-2.0 AND LGPL-2.1-or-later
Packager: @MAINTAINER@
# The private libraries of the bundled Java runtime must not appear as provides or dependencies.
AutoReqProv: no
Requires: glibc >= @GLIBC@, iproute, nftables, util-linux
Recommends: moosefs-master
Suggests: keepalived

%description
@DESCRIPTION@

%install
cp -a @ROOT@/. %{buildroot}

%post
upgrade=
if [ "$1" -gt 1 ]; then upgrade=yes; fi
/usr/lib/mfsha/after-install $upgrade

%preun
if [ "$1" -eq 0 ] && [ -e /usr/lib/mfsha/before-removal ]; then /usr/lib/mfsha/before-removal; fi

%postun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then systemctl daemon-reload; fi

%files -f @FILES@
