namespace Gantry.Worker.Docker.Wire;

/// <summary>A mount in a container create call.</summary>
internal sealed record Mount
{
    /// <summary>
    /// <c>bind</c>, <c>volume</c>, <c>tmpfs</c>, <c>npipe</c>, <c>cluster</c>, or (API 1.48) <c>image</c>.
    /// </summary>
    public required string Type { get; init; }

    /// <summary>A host path, an image, or a volume's name (null creates an anonymous one).</summary>
    public string? Source { get; init; }

    public required string Target { get; init; }

    public bool? ReadOnly { get; init; }

    public string? Consistency { get; init; }

    public BindMountOptions? BindOptions { get; init; }

    public VolumeMountOptions? VolumeOptions { get; init; }

    /// <summary>Requires API 1.48.</summary>
    public ImageMountOptions? ImageOptions { get; init; }
}

/// <summary>The options of a bind mount.</summary>
internal sealed record BindMountOptions
{
    public string? Propagation { get; init; }

    public bool? NonRecursive { get; init; }

    /// <summary>API 1.42: create the source if it is missing.</summary>
    public bool? CreateMountpoint { get; init; }

    /// <summary>Requires API 1.44.</summary>
    public bool? ReadOnlyNonRecursive { get; init; }

    /// <summary>Requires API 1.44.</summary>
    public bool? ReadOnlyForceRecursive { get; init; }
}

/// <summary>The options of an image mount.</summary>
internal sealed record ImageMountOptions(string? Subpath);

/// <summary>The options of a volume mount.</summary>
internal sealed record VolumeMountOptions
{
    public bool? NoCopy { get; init; }

    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    public VolumeDriver? DriverConfig { get; init; }

    /// <summary>Requires API 1.45.</summary>
    public string? Subpath { get; init; }
}

/// <summary>A volume driver and its options.</summary>
internal sealed record VolumeDriver(string? Name, IReadOnlyDictionary<string, string>? Options);
