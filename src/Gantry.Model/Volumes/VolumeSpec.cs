using System.Collections.ObjectModel;
using Gantry.Model.Json;

namespace Gantry.Model.Volumes;

/// <summary>A volume declared by a stack.</summary>
/// <param name="Name">
/// Full name on the engine, for example <c>shop_data</c>, or a <see cref="VolumeNameTemplate"/>.
/// </param>
/// <param name="External">Must exist already; Gantry never creates or removes it.</param>
public sealed record VolumeSpec(string Name, bool External = false)
{
    /// <summary>
    /// Between manager and worker: the stack for which it is or was created. Null in files, and if that is not known.
    /// </summary>
    public string? Stack { get; init; }

    /// <summary>From manager to worker: the node holds the current data. Otherwise null.</summary>
    public VolumeHome? Home { get; init; }

    /// <summary>
    /// From manager to worker: the node's copy is stale, unless it has a higher generation than this. Otherwise null.
    /// </summary>
    public long? StaleUpTo { get; init; }

    /// <summary>The name of the node that exports it, if it is a shared volume. Otherwise null.</summary>
    public string? SharedOn { get; init; }

    /// <summary>From manager to worker: why tasks must wait before they mount it. Otherwise null.</summary>
    public string? WaitReason { get; init; }

    /// <summary>
    /// Whether its data is tied to one node. False for volumes that every node can access (nfs, cifs, other drivers)
    /// and for those that store nothing (tmpfs).
    /// </summary>
    public bool IsLocal =>
        Driver == "local" && Options.GetValueOrDefault("type") is not ("nfs" or "nfs4" or "cifs" or "smb3" or "tmpfs");

    /// <summary>Whether its files outlive the containers that mount it.</summary>
    public bool IsPersistent => Options.GetValueOrDefault("type") != "tmpfs";

    public string Driver
    {
        get;
        init => field = value ?? "local";
    } = "local";

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Options
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Returns the host folder for which it is only another name; null if it has files of its own.</summary>
    public string? GetBoundFolder() =>
        Options.GetValueOrDefault("o")?.Split(',').Contains("bind") is true
            ? Options.GetValueOrDefault("device")
            : null;
}
