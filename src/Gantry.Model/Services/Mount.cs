using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>Something mounted into the container.</summary>
/// <param name="Source">
/// Volume name as the engine knows it, or absolute host path. Null: tmpfs, or an anonymous volume.
/// </param>
/// <param name="Target">Absolute path in the container.</param>
public sealed record Mount(MountType Type, string? Source, string Target, bool ReadOnly = false)
{
    /// <summary>Bind: create the host path if it is missing, as compose does for the short syntax.</summary>
    public bool CreateHostPath { get; init; }

    /// <summary>
    /// Bind: <c>private</c>, <c>rprivate</c>, <c>shared</c>, <c>rshared</c>, <c>slave</c> or <c>rslave</c>.
    /// </summary>
    public string? Propagation { get; init; }

    /// <summary>Bind, named volume: <c>z</c> shared or <c>Z</c> private SELinux label.</summary>
    public string? SeLinux { get; init; }

    /// <summary>Volume: do not copy the image's files into an empty volume.</summary>
    public bool NoCopy { get; init; }

    /// <summary>Volume: mount only this folder of it.</summary>
    public string? Subpath { get; init; }

    /// <summary>Anonymous volume: labels for the volume that the engine creates.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// Bind: how to treat mounts below the source. <c>disabled</c> excludes them, <c>writable</c> keeps them writable
    /// under a read-only mount, <c>readonly</c> fails if the engine cannot make them read-only. Null: they are
    /// included.
    /// </summary>
    public string? Recursive { get; init; }

    /// <summary>Tmpfs: 0 is the engine's default.</summary>
    public long SizeBytes { get; init; }

    /// <summary>Tmpfs: permission bits, as octal 1777 written decimal. 0 is the engine's default.</summary>
    public int Mode { get; init; }

    /// <summary>
    /// Tmpfs: options in mount(8) format that the long syntax cannot express, for example <c>uid=1000,noexec</c>.
    /// </summary>
    public string? TmpfsOptions { get; init; }

    /// <summary>The source of a bind mount that the compose file gives relative to its project, such as <c>./conf</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ProjectPath { get; init; }

    /// <summary>The digest of the project's files that it shows, or that were last sent for its part of the volume.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Tree { get; init; }

    /// <summary>How its volume gets those files. Null for other mounts, and after a deploy by an earlier version.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FileDelivery? Delivery { get; init; }

    /// <summary>Returns the path of the project that <see cref="Tree"/> describes. Only for a relative mount.</summary>
    public string GetProjectRoot() => ProjectPath![..^(Subpath?.Length + 1 ?? 0)];

    /// <summary>Whether it mounts the volume of a writable relative source.</summary>
    public bool IsProjectVolume() => this is { Type: MountType.Volume, ProjectPath: not null };

    /// <summary>Returns the number of its <see cref="Delivery"/>. The files that first filled a volume have 0.</summary>
    public int GetDeliveryNumber() => Delivery?.Number ?? 0;
}
