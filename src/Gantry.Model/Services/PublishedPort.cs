namespace Gantry.Model.Services;

/// <summary>A port of the container that is reachable from outside its networks.</summary>
/// <param name="Target">Port in the container, 1 to 65535.</param>
/// <param name="Published">Port on the node; 0 lets Gantry choose one: see <see cref="ChosenFrom"/>.</param>
/// <param name="Protocol"><c>tcp</c>, <c>udp</c> or <c>sctp</c>.</param>
/// <param name="HostIp">The only address to listen on; null means every address. Never widened.</param>
public sealed record PublishedPort(
    int Target,
    int Published = 0,
    string Protocol = "tcp",
    PublishMode Mode = PublishMode.Ingress,
    string? HostIp = null
)
{
    /// <summary>
    /// The range from which the lowest free port is chosen; the published port is then 0. Null: a range chosen by
    /// Gantry.
    /// </summary>
    public PublishedPortRange? ChosenFrom { get; init; }

    /// <summary>The port's name in DNS: <c>_NAME._tcp.SERVICE</c>.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// The application protocol, for example <c>http</c>. For people only: it does not affect routing.
    /// </summary>
    public string? AppProtocol { get; init; }

    /// <summary>Whether two host addresses are equal, or one of them stands for every address.</summary>
    public static bool SharesAddress(string? left, string? right) =>
        IsEveryAddress(left) || IsEveryAddress(right) || left == right;

    public static bool IsEveryAddress(string? hostIp) => hostIp is null or "" or "0.0.0.0" or "::";

    public override string ToString() =>
        $"{(HostIp is null ? "" : HostIp + ":")}{(Published == 0 && ChosenFrom is not null ? $"{ChosenFrom}" : $"{Published}")}->{Target}/{Protocol}";
}

/// <summary>A range of ports from which one is chosen.</summary>
/// <param name="First">From 1.</param>
/// <param name="Last">At least <paramref name="First"/>, to 65535.</param>
public sealed record PublishedPortRange(int First, int Last)
{
    public override string ToString() => $"{First}-{Last}";
}
