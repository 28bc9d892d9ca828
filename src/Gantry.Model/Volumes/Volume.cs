using System.Collections.ObjectModel;
using Gantry.Model.Ids;

namespace Gantry.Model.Volumes;

/// <summary>A volume of the cluster. Data outlives services: only <c>stack rm --volumes</c> removes it.</summary>
/// <param name="Nodes">The nodes where tasks that use it have run: its data is there.</param>
public sealed record Volume(string? Stack, VolumeSpec Spec, IReadOnlyList<NodeId> Nodes)
{
    /// <summary>Being removed from its nodes; then the record is deleted.</summary>
    public bool IsRemoved { get; init; }

    public string Name => Spec.Name;
}

/// <summary>A volume declared by a stack.</summary>
/// <param name="Name">Full name on the engine, for example <c>shop_data</c>.</param>
/// <param name="External">Must exist already; Gantry never creates or removes it.</param>
public sealed record VolumeSpec(string Name, bool External = false)
{
    /// <summary>Between manager and worker: the stack for which it is or was created. Null in files, and if that is not known.</summary>
    public string? Stack { get; init; }

    public string Driver { get; init => field = value ?? "local"; } = "local";

    public IReadOnlyDictionary<string, string> Options { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;

    public IReadOnlyDictionary<string, string> Labels { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;
}

/// <summary>What a volume takes on a node, and whether it is used there.</summary>
/// <param name="Bytes">Size of its files; -1 if it was not measured, or cannot be, as for some drivers.</param>
/// <param name="Containers">How many containers mount it, including stopped ones.</param>
public sealed record VolumeDiskUsage(string Name, long Bytes, int Containers)
{
    /// <summary>The node's name; set by the manager.</summary>
    public string? Node { get; init; }
}
