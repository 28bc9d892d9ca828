using Gantry.Host.Files;

namespace Gantry.Cli.Remote;

/// <summary>A program that managers run, and that distributions have too old or not at all.</summary>
/// <param name="Purpose">What needs it, for display.</param>
/// <param name="VersionArgument">Makes it print its version and end.</param>
internal sealed record ManagerProgram(string Name, string Purpose, string VersionArgument = "--version")
{
    public static readonly ManagerProgram Etcd = new("etcd", "several managers");

    public static readonly IReadOnlyList<ManagerProgram> All =
    [
        Etcd,
        new("restic", "backups of volumes", "version"),
        new("sops", "encrypted files"),
        new("lego", "the DNS challenge"),
    ];

    /// <summary>Looks in the release that the binary is from, and then on this machine.</summary>
    /// <returns>Null if there is no copy that could run on a node.</returns>
    public string? Find(BinaryUpload binary)
    {
        var released = Path.GetFullPath(
            Path.Combine(SymbolicLinkResolver.Resolve(binary.Path), "../../lib/gantry", Name)
        );
        if (File.Exists(released))
            return released;
        return OperatingSystem.IsLinux()
            ? (this == Etcd ? ProgramLocator.Find("etcd-3.5") : null) ?? ProgramLocator.Find(Name)
            : null;
    }
}
