namespace Gantry.Compose.Reading;

/// <summary>The severity of a problem in a compose file.</summary>
public enum ProblemSeverity
{
    /// <summary>The file is applied as written; this only explains how.</summary>
    Notice,

    /// <summary>The file is valid, but something in it may not behave as the author expects.</summary>
    Warning,

    /// <summary>The file is rejected.</summary>
    Error,
}
