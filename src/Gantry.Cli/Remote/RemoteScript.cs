using Gantry.Model.Services;

namespace Gantry.Cli.Remote;

/// <summary>
/// A shell script that this program runs on another machine. Standard input stays free for secrets, which must not
/// appear in the process list.
/// </summary>
/// <param name="Name">The name of the script's file in Remote/Scripts.</param>
/// <param name="Step">What the script does, as in <c>Could not …</c>.</param>
internal sealed record RemoteScript(string Name, string Step, bool NeedsRoot)
{
    public static readonly RemoteScript Inspect = new("inspect.sh", "inspect the machine", NeedsRoot: false);
    public static readonly RemoteScript InstallDocker = new(
        "install-docker.sh",
        "install and start Docker",
        NeedsRoot: true
    );
    public static readonly RemoteScript PutBinary = new("put-binary.sh", "copy the binary", NeedsRoot: true);
    public static readonly RemoteScript StartWithSystemd = new(
        "start-with-systemd.sh",
        "start the worker",
        NeedsRoot: true
    );
    public static readonly RemoteScript StartWithoutSystemd = new(
        "start-without-systemd.sh",
        "start the worker",
        NeedsRoot: true
    );
    public static readonly RemoteScript OpenFirewall = new(
        "open-firewall.sh",
        "open the ports in the firewall",
        NeedsRoot: true
    );
    public static readonly RemoteScript PutSettings = new("put-settings.sh", "save the settings", NeedsRoot: true);
    public static readonly RemoteScript StartServer = new("start-server.sh", "start the server", NeedsRoot: true);
    public static readonly RemoteScript RestoreServer = new(
        "restore-server.sh",
        "restore the cluster",
        NeedsRoot: true
    );
    public static readonly RemoteScript CreateToken = new("create-token.sh", "create a credential", NeedsRoot: true);
    public static readonly RemoteScript AwaitJoin = new("await-join.sh", "join the cluster", NeedsRoot: true);

    /// <summary>Reads a file that is embedded in the binary: a script or the systemd unit.</summary>
    public static string ReadResource(string name)
    {
        using var stream = typeof(RemoteScript).Assembly.GetManifestResourceStream($"remote/{name}")
            ?? throw new InvalidOperationException($"The gantry binary does not contain {name}.");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    /// <summary>Builds a command that works in any login shell.</summary>
    /// <param name="throughSudo">True if the login user is not root.</param>
    public string BuildCommandLine(IEnumerable<string> arguments, bool throughSudo) =>
        $"{(NeedsRoot && throughSudo ? "sudo -n " : "")}sh -c {ShellWord.Quote(ReadResource(Name))} gantry {string.Join(' ', arguments.Select(ShellWord.Quote))}".TrimEnd();
}
