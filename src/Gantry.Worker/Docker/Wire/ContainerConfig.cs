namespace Gantry.Worker.Docker.Wire;

/// <summary>
/// A container's configuration, independent of the host. Names are the engine's (API reference, ContainerCreate); null
/// uses the image's or the engine's default. Not sealed: a create body adds two members.
/// </summary>
internal record ContainerConfig
{
    public string? Image { get; init; }

    public string? Hostname { get; init; }

    public string? Domainname { get; init; }

    public string? User { get; init; }

    public string? WorkingDir { get; init; }

    /// <summary><c>NAME=value</c>, or <c>NAME</c> alone to remove a variable of the image.</summary>
    public IReadOnlyList<string>? Env { get; init; }

    public IReadOnlyList<string>? Cmd { get; init; }

    /// <summary>Null keeps the image's entrypoint, an empty list clears it.</summary>
    public IReadOnlyList<string>? Entrypoint { get; init; }

    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    public HealthcheckConfig? Healthcheck { get; init; }

    public string? StopSignal { get; init; }

    /// <summary>The stop timeout, in seconds.</summary>
    public int? StopTimeout { get; init; }

    public bool? Tty { get; init; }

    public bool? OpenStdin { get; init; }

    public bool? StdinOnce { get; init; }

    public bool? NetworkDisabled { get; init; }

    /// <summary>Up to API 1.43; later versions expect it in <see cref="EndpointSettings"/>.</summary>
    public string? MacAddress { get; init; }

    /// <summary>Keys such as <c>80/tcp</c>.</summary>
    public IReadOnlyDictionary<string, EmptyObject>? ExposedPorts { get; init; }

    /// <summary>Paths that get an anonymous volume.</summary>
    public IReadOnlyDictionary<string, EmptyObject>? Volumes { get; init; }

    public IReadOnlyList<string>? Shell { get; init; }
}

/// <summary>All durations in nanoseconds; null or 0 inherits the image's, else the engine's default.</summary>
internal sealed record HealthcheckConfig
{
    /// <summary><c>["NONE"]</c>, <c>["CMD", args…]</c> or <c>["CMD-SHELL", text]</c>.</summary>
    public IReadOnlyList<string>? Test { get; init; }

    public long? Interval { get; init; }

    public long? Timeout { get; init; }

    public long? StartPeriod { get; init; }

    /// <summary>Requires API 1.44.</summary>
    public long? StartInterval { get; init; }

    public int? Retries { get; init; }
}

/// <summary>The engine writes sets as maps whose values are empty objects.</summary>
internal sealed record EmptyObject;
