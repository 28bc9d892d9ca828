using Gantry.Worker.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>The environment in which a test server runs.</summary>
/// <param name="Engine">The client with which the test inspects the engine.</param>
/// <param name="EngineSocket">The engine socket that the server uses.</param>
internal sealed record ServerPlace(DockerEngine Engine, string EngineSocket)
{
    /// <summary>The data directory, or null for one in the server's folder.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>The working directory, or null for that of the tests.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>The machine to run on, or null for the test host.</summary>
    public HostNamespace? Host { get; init; }

    public string Advertise { get; init; } = "127.0.0.1";

    /// <summary>Null: a free port on loopback.</summary>
    public string? ApiListen { get; init; }

    /// <summary>Null: a free port on loopback.</summary>
    public string? IngressTlsListen { get; init; }

    public bool HasWebUi { get; init; }

    /// <summary>The name of the server's node.</summary>
    public string Name { get; init; } = "here";

    /// <summary>The engine was started for this one test and is thrown away with all that it has.</summary>
    public bool EngineGoesToo { get; init; }

    /// <summary>Further arguments of <c>gantry server</c>.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>Further variables of its environment.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <inheritdoc cref="GantryProcess.Tracer"/>
    public IReadOnlyList<string> Tracer { get; init; } = [];

    /// <summary>The notification socket of a service manager, or null for none.</summary>
    public string? NotifySocket { get; init; }
}
