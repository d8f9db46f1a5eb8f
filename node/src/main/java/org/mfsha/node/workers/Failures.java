package org.mfsha.node.workers;

import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Objects;

/** Describes exceptions for operators. An exception may lack a message or a cause. */
public final class Failures {
    private Failures() {}

    /** Returns the message of an exception, or its class name if it has none. */
    public static String message(Throwable failure) {
        String message = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        return failure instanceof FileSystemException file && file.getReason() == null
                ? message + reason(file)
                : message;
    }

    /** The message of these exceptions is only the path. */
    private static String reason(FileSystemException failure) {
        return switch (failure) {
            case AccessDeniedException _ -> ": permission denied";
            case NoSuchFileException _ -> ": no such file or directory";
            case FileAlreadyExistsException _ -> ": file exists";
            case NotDirectoryException _ -> ": not a directory";
            case DirectoryNotEmptyException _ -> ": directory not empty";
            default -> "";
        };
    }

    /** Returns the message of the exception that a task has thrown, given the exception that wraps it. */
    public static String causeMessage(Throwable wrapper) {
        return message(Objects.requireNonNullElse(wrapper.getCause(), wrapper));
    }
}
