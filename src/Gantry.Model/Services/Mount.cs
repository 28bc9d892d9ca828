using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>Something mounted into the container.</summary>
/// <param name="Source">Volume name as the engine knows it, or absolute host path. Null: tmpfs, or an anonymous volume.</param>
/// <param name="Target">Absolute path in the container.</param>
public sealed record Mount(MountType Type, string? Source, string Target, bool ReadOnly = false)
{
    /// <summary>Bind: create the host path if it is missing, as compose does for the short syntax.</summary>
    public bool CreateHostPath { get; init; }

    /// <summary>Bind: <c>private</c>, <c>rprivate</c>, <c>shared</c>, <c>rshared</c>, <c>slave</c> or <c>rslave</c>.</summary>
    public string? Propagation { get; init; }

    /// <summary>Bind, named volume: <c>z</c> shared or <c>Z</c> private SELinux label.</summary>
    public string? SeLinux { get; init; }

    /// <summary>Volume: do not copy the image's files into an empty volume.</summary>
    public bool NoCopy { get; init; }

    /// <summary>Volume: mount only this folder of it.</summary>
    public string? Subpath { get; init; }

    /// <summary>Anonymous volume: labels for the volume that the engine creates.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;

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

    /// <summary>Tmpfs: options in mount(8) format that the long syntax cannot express, for example <c>uid=1000,noexec</c>.</summary>
    public string? TmpfsOptions { get; init; }
}

[JsonConverter(typeof(TolerantEnumConverter<MountType>))]
public enum MountType
{
    Unrecognized = -1,
    Volume,
    Bind,
    Tmpfs,

    /// <summary>The files of an image, always read-only.</summary>
    Image,
}

/// <summary>A secret or config that a container gets as a file.</summary>
/// <param name="Source">Name of the secret or config in the cluster.</param>
/// <param name="Target">Absolute path in the container.</param>
public sealed record SecretOrConfigMount(string Source, string Target)
{
    public const string SecretFolder = "/run/secrets/";

    /// <summary>The version that the container gets. 0 until a deploy has chosen one.</summary>
    public int Version { get; init; }

    /// <summary>
    /// Labels of the service, for a value that is a template: see <see cref="SecretOrConfigTemplate"/>. Null: the value is copied
    /// unchanged.
    /// </summary>
    public IReadOnlyDictionary<string, string>? TemplateLabels { get; init; }

    /// <summary>The plug-in that the task's node asks for the value. Null: the cluster stores the value.</summary>
    public SecretDriver? Driver { get; init; }

    /// <summary>Owner of the file: a number, or a user name in the image. Null is user 0 of the container.</summary>
    public string? Uid { get; init; }

    /// <summary>Like <see cref="Uid"/>, for the group.</summary>
    public string? Gid { get; init; }

    /// <summary>Permission bits. Null is 0444: readable by everybody, because many images run as a user of their own.</summary>
    public int? Mode { get; init; }
}

/// <summary>A secret provider plug-in of the Docker Engine, and what it is told besides the task.</summary>
/// <param name="SecretLabels">The secret's labels and its <c>driver_opts</c>: the plug-in protocol has no field for options.</param>
public sealed record SecretDriver(string Name, IReadOnlyDictionary<string, string> SecretLabels, IReadOnlyDictionary<string, string> ServiceLabels);
