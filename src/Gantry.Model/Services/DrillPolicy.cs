using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>When and how the newest backup of a service is restored as a test: <c>x-gantry.backup.verify</c>.</summary>
/// <param name="Schedule">As for the backup, and in its time zone.</param>
public sealed record DrillPolicy(string Schedule)
{
    /// <summary>Where the container of a drill finds the output of the dump command, as a file.</summary>
    public const string DumpFolder = "/backup";

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromHours(1);

    /// <summary>Runs in the container, and must succeed. Null: nothing runs.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyList<string>? Command { get; init; }

    /// <summary>Does not wait for the health check, which a member of a quorum never passes alone.</summary>
    public bool SkipsHealthCheck { get; init; }

    /// <summary>The limit for one drill. Null: <see cref="DefaultTimeout"/>.</summary>
    public TimeSpan? Timeout { get; init; }
}
