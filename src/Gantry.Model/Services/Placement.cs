using System.Text.Json.Serialization;

namespace Gantry.Model.Services;

/// <summary>Where tasks may run, and which nodes they prefer.</summary>
/// <param name="Constraints">Each must hold, for example <c>node.labels.zone == eu</c>.</param>
/// <param name="SpreadOver">
/// Node properties to spread evenly over, for example <c>node.labels.zone</c>, most important first.
/// </param>
/// <param name="MaxReplicasPerNode">0 means no limit.</param>
/// <param name="Platform"><c>os/arch</c> of the image; null fits every node.</param>
/// <param name="Strategy">How fitting nodes are ranked; null takes the cluster's.</param>
public sealed record Placement(
    IReadOnlyList<string> Constraints,
    IReadOnlyList<string> SpreadOver,
    int MaxReplicasPerNode = 0,
    string? Platform = null,
    SchedulingStrategy? Strategy = null
)
{
    public static readonly Placement Anywhere = new([], []);

    /// <summary>The sources of the bind mounts that do not keep a task on its node. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<string>? SharedFolders { get; init; }

    /// <summary>The sources of the bind mounts that keep each task on its node, also in a service that could move before. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<string>? LocalFolders { get; init; }

    /// <summary>Scored on every node that fits: the highest sum of weights wins.</summary>
    public IReadOnlyList<NodePreference> Preferences
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Services whose tasks must, or should, run on the same node.</summary>
    public IReadOnlyList<ServiceAffinity> Affinities
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Services whose tasks must not, or should not, run on the same node. Strict rules apply in both directions.
    /// </summary>
    public IReadOnlyList<ServiceAffinity> AntiAffinities
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>Nodes that a service prefers; if they have no room, other nodes that fit are used.</summary>
/// <param name="Constraint">
/// As in <see cref="Placement.Constraints"/>, for example <c>node.labels.disk == ssd</c>.
/// </param>
/// <param name="Weight">1 to 100 to prefer such nodes; -1 to -100 to avoid them.</param>
public sealed record NodePreference(string Constraint, int Weight);

/// <summary>Another service of the stack whose tasks should, or should not, run on the same node.</summary>
/// <param name="Service">Name as written in the file.</param>
/// <param name="Weight">1 to 100, as for <see cref="NodePreference"/>; null makes it a requirement.</param>
public sealed record ServiceAffinity(string Service, int? Weight = null);
