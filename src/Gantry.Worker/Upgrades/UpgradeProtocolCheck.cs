using System.Globalization;
using Gantry.Model.Migrations;
using Gantry.Wire;

namespace Gantry.Worker.Upgrades;

/// <summary>
/// Before an upgrade, the installed binary runs <c>gantry.trial --version PROTOCOL/DATA</c> with its worker protocol and
/// its data version. The new binary fails if the two cannot work in one cluster.
/// </summary>
internal static class UpgradeProtocolCheck
{
    /// <summary>One word, so that a binary that checks no data version fails too.</summary>
    public static string Argument => $"{WorkerProtocolVersion.Newest}/{DataFormat.Current.Version}";

    /// <param name="argument">Null before protocol 3, and only the protocol before data version 1.</param>
    /// <returns>Why this binary cannot replace the installed one node by node; null if it can.</returns>
    public static string? FindProblem(string? argument)
    {
        var versions = (argument ?? "").Split('/');
        if (ParseNumber(versions[0]) is < WorkerProtocolVersion.Oldest or > WorkerProtocolVersion.Newest)
            return "It cannot work beside the installed version. Stop Gantry on all nodes and replace the package: see 'Upgrade all nodes at once' in docs/upgrading.md.";
        return DataFormat.Current.FindVersionProblem("The node", ParseNumber(versions.ElementAtOrDefault(1)));
    }

    private static int ParseNumber(string? text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
