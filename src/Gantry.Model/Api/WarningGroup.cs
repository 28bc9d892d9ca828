namespace Gantry.Model.Api;

/// <summary>The warnings of one kind.</summary>
/// <param name="Kind">For example <c>open_port</c>, or the code of a problem in a compose file.</param>
public sealed record WarningGroup(string Kind, IReadOnlyList<string> Messages)
{
    /// <summary>Clients show every message of this kind.</summary>
    public const string Dangers = "danger";

    /// <summary>Warnings about the state of the stack or the cluster. They have nothing in common, so each is a group.</summary>
    public const string Status = "status";

    /// <summary>The deploy undoes changes that were made in the web UI. Clients ask before they send it.</summary>
    public const string ReplacedEdits = "replaced_edits";

    /// <summary>Returns the first message, with the number of the others.</summary>
    public string Summarize() =>
        Messages.Count == 1 ? Messages[0] : $"{Messages[0]} (and {Messages.Count - 1} more of this kind)";
}
