using Gantry.Model.Json;

namespace Gantry.Model.Conditions;

/// <summary>A protection that a cluster lacks. Unlike a <see cref="Api.Condition"/>, it is no fault, and can be accepted.</summary>
/// <param name="Name">What <c>gantry cluster update --accept</c> calls it.</param>
/// <param name="Command">Mends it.</param>
public sealed record ClusterRisk(
    string Name,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message,
    string Command
)
{
    public static readonly ClusterRisk LocalBackups = new(
        "local-backups",
        "Backups are only on this server.",
        "gantry backup configure --s3 URL"
    )
    {
        Page = "backups",
    };

    public static readonly ClusterRisk NoAlerts = new(
        "no-alerts",
        "Alerts reach nobody.",
        "gantry notification add NAME URL"
    )
    {
        Page = "notifications",
    };

    public static readonly IReadOnlyList<ClusterRisk> All = [LocalBackups, NoAlerts];

    /// <summary>The page of the web UI that mends it.</summary>
    public string? Page { get; init; }

    public string Format() => $"{Message} Run '{Command}', or 'gantry cluster update --accept {Name}'.";
}
