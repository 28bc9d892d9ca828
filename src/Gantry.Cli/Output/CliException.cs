using Gantry.Compose.Projects;
using Gantry.Model.ProjectFiles;

namespace Gantry.Cli.Output;

/// <summary>Ends a command with an error, printed as <c>error: …</c> and, if there is a hint, <c>hint: …</c>.</summary>
internal sealed class CliException(int exitCode, string message, string? hint = null, Exception? cause = null)
    : Exception(message, cause)
{
    public int ExitCode => exitCode;

    public string? Hint => hint;

    /// <summary>Printed below the message, one per line, for example compose problems.</summary>
    public IReadOnlyList<string> Details { get; init; } = [];

    /// <summary>The API's stable problem code; null if the error did not come from the API.</summary>
    public string? Code { get; init; }

    /// <summary>The questions for which a deploy was refused; null for any other error.</summary>
    public IReadOnlyList<FileConflict>? FileConflicts { get; init; }

    /// <summary>Returns the same error with the name of the object that it is about.</summary>
    public CliException WithSubject(string name) =>
        new(exitCode, $"{name}: {Message}", hint, this) { Details = Details, Code = Code };

    /// <summary>Returns the same error with another exit code.</summary>
    public CliException WithExitCode(int otherCode) =>
        new(otherCode, Message, hint, this) { Details = Details, Code = Code };

    /// <summary>The other side is not a gantry server, or is an incompatible one.</summary>
    public static CliException CreateIncompatibleServerError(string message, Exception? cause = null) =>
        new(
            Output.ExitCode.Error,
            message,
            "The client and the server may have different versions, or a proxy may have responded. Check with: gantry version",
            cause
        );

    public static CliException FromProject(ProjectException failure)
    {
        var code = failure.Failure switch
        {
            ProjectFailure.Usage => Output.ExitCode.Usage,
            ProjectFailure.Invalid => Output.ExitCode.Validation,
            ProjectFailure.Unreadable or _ => Output.ExitCode.Error,
        };
        return new(code, failure.Message, failure.Hint, failure) { Details = failure.Details };
    }

    public static CliException CreateUsageError(string message, string? hint = null) =>
        new(Output.ExitCode.Usage, message, hint);
}
