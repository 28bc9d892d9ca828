namespace Gantry.SystemTests.Clients;

/// <param name="Text">The text without the prefix that marks the kind of step.</param>
/// <param name="Line">The original line.</param>
internal sealed record StoryStep(StoryStepKind Kind, string Text, string Line)
{
    /// <summary>What is to be written into a file.</summary>
    public string Body { get; init; } = "";
}
