namespace Gantry.Compose.Projects;

/// <summary>The files of a project cannot be read.</summary>
/// <param name="hint">What a user of the command line can do about it.</param>
public sealed class ProjectException(
    ProjectFailure failure,
    string message,
    string? hint = null,
    Exception? cause = null
) : Exception(message, cause)
{
    public ProjectFailure Failure => failure;

    public string? Hint => hint;

    /// <summary>The single problems, one line each.</summary>
    public IReadOnlyList<string> Details { get; init; } = [];
}

/// <summary>Why a project cannot be read.</summary>
public enum ProjectFailure
{
    /// <summary>The user has named a file that does not exist, or set an invalid variable.</summary>
    Usage,

    /// <summary>The content of a file is refused.</summary>
    Invalid,
    Unreadable,
}
