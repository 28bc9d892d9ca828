namespace Gantry.Model.Api;

/// <summary>The command that a user should run after a refusal.</summary>
/// <param name="Text">Leads up to the command, for example <c>Start it with</c>.</param>
/// <param name="Command">A line for a shell. Words in capitals, such as <c>URL</c>, stand for the user's own values.</param>
public sealed record NextStep(string Text, string Command)
{
    public override string ToString() => $"{Text}: {Command}";
}
