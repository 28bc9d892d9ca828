namespace Gantry.Model.Notifications;

/// <summary>Holds back new alerts. Those that outlast it are sent when it ends.</summary>
/// <param name="Subject">The subject of alerts, a stack, or <see cref="All"/>.</param>
public sealed record Silence(string Subject, DateTimeOffset Until, string CreatedBy)
{
    public const string All = "all";

    /// <summary>A silence for a stack does not cover a node that also runs other stacks.</summary>
    public bool Covers(Alert alert, DateTimeOffset now) =>
        now < Until && (Subject == All || Subject == alert.Subject || alert.Stacks.SequenceEqual([Subject]));
}
