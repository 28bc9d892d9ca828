using System.Globalization;

namespace Gantry.Model.Networks;

/// <summary>A port on which the containers of a service are known to listen.</summary>
/// <param name="Port">In the container.</param>
/// <param name="Protocol"><c>tcp</c>, <c>udp</c> or <c>sctp</c>.</param>
/// <param name="Name">As in the compose file; null if it gives none.</param>
public sealed record ContainerPort(int Port, string Protocol, string? Name = null)
{
    /// <summary>Reads <c>PORT[-PORT][/PROTOCOL]</c>, as in <c>expose</c>.</summary>
    /// <returns>Null for a range, which only specifies where a container may listen.</returns>
    public static ContainerPort? ParseExposed(string text)
    {
        var parts = text.Split('/');
        return int.TryParse(parts[0], CultureInfo.InvariantCulture, out var port)
            ? new ContainerPort(port, parts.Length > 1 ? parts[1] : "tcp")
            : null;
    }
}
