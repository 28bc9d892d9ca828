namespace Gantry.Worker.Upgrades;

/// <summary>
/// The files of an upgrade. They are beside the installed binary, so that one rename installs the new one. The old and
/// the new version both use these names: never change them.
/// </summary>
/// <param name="Running">The path that this process was started with.</param>
internal sealed record BinaryPaths(string Running)
{
    private const string TrialExtension = ".trial";

    /// <summary>Whether this process is a new binary that the old one watches.</summary>
    public bool IsOnTrial => Running.EndsWith(TrialExtension, StringComparison.Ordinal);

    public string Installed => IsOnTrial ? Running[..^TrialExtension.Length] : Running;

    public string Trial => Installed + TrialExtension;

    /// <summary>Contains the reason why the last trial failed.</summary>
    public string Failure => Installed + ".failed";
}
