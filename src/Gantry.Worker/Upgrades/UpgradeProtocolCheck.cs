using System.Globalization;
using Gantry.Wire;

namespace Gantry.Worker.Upgrades;

/// <summary>
/// Before an upgrade, the installed binary runs <c>gantry.trial --version PROTOCOL</c> with its worker protocol. The new
/// binary fails if the two cannot work in one cluster.
/// </summary>
internal static class UpgradeProtocolCheck
{
    /// <param name="protocol">Null before protocol 3.</param>
    /// <returns>Why this binary cannot replace the installed one node by node; null if it can.</returns>
    public static string? FindProblem(string? protocol) =>
        int.TryParse(protocol, CultureInfo.InvariantCulture, out var version)
        && version is >= WorkerProtocolVersion.Oldest and <= WorkerProtocolVersion.Newest
            ? null
            : "It cannot work beside the installed version. Stop Gantry on all nodes and replace the package: see 'Upgrade all nodes at once' in docs/upgrading.md.";
}
