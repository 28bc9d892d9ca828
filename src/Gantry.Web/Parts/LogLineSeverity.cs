namespace Gantry.Web.Parts;

/// <summary>The severity that a log line indicates.</summary>
public enum LogLineSeverity
{
    None,
    Debug,
    Warning,
    Error,
}
