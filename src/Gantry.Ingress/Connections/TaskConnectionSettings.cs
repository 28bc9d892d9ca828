using Gantry.Model.Ingress;

namespace Gantry.Ingress.Connections;

/// <summary>How the ingress connects to one port of one task. Routes with equal settings share their connections.</summary>
internal sealed record TaskConnectionSettings(string Address, int Port)
{
    /// <summary>
    /// Long enough for one lost packet, and short because another task may answer. Connections to a removed container
    /// time out instead of being refused.
    /// </summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long one attempt to connect may take.</summary>
    public TimeSpan Timeout { get; init; } = MaxTimeout;

    public bool IsH2c { get; init; }

    /// <summary>Null for plain text. Its server name is always set.</summary>
    public BackendTlsPolicy? Tls { get; init; }
}
