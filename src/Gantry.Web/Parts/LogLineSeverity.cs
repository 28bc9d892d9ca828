namespace Gantry.Web.Parts;

/// <summary>How serious a line of output says it is.</summary>
public enum LogLineSeverity
{
    None,
    Debug,
    Warning,
    Error,
}
