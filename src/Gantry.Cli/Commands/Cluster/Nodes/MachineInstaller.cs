using System.Text;
using Gantry.Cli.Output;
using Gantry.Cli.Remote;
using Gantry.Host.Files;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;
using Gantry.Wire;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>
/// Gives a machine what a node needs: packages, programs, firewall rules and settings. Each step is reported when done and
/// is idempotent: after a failure, run the whole command again.
/// </summary>
internal sealed class MachineInstaller(
    CommandContext context,
    RemoteShell shell,
    RemoteMachine machine,
    NodeAddOptions request
)
{
    public const string RetryHint = "Fix the problem, then run the same command again: completed steps are skipped.";

    private const string BinaryPath = "/usr/local/bin/gantry";

    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan InstallTimeout = TimeSpan.FromMinutes(20);
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromMinutes(15);

    public SshTarget Target => shell.Target;

    public RemoteMachine Facts => machine;

    public NodeAddOptions Request => request;

    /// <summary>Reads the facts of a machine, and changes nothing.</summary>
    /// <exception cref="CliException">It cannot be reached, or cannot become a node.</exception>
    public static async Task<MachineInstaller> InspectAsync(
        CommandContext context,
        RemoteShell shell,
        NodeAddOptions request,
        CancellationToken ct
    )
    {
        var facts = await shell.RunAsync(
            RemoteScript.Inspect,
            [],
            null,
            throughSudo: false,
            CommandTimeout,
            "Check that its login shell is a POSIX shell.",
            ct
        );
        var installer = new MachineInstaller(context, shell, RemoteMachine.Parse(facts), request);
        installer.Validate();
        return installer;
    }

    /// <summary>Returns an installer for the same machine that also writes these settings, unless the user has set them.</summary>
    public MachineInstaller WithDefaults(IReadOnlyDictionary<string, string> settings) =>
        new(
            context,
            shell,
            machine,
            request with
            {
                Settings = request.Settings.UnionBy(settings, setting => setting.Key).ToDictionary(),
            }
        );

    /// <summary>A machine that is a node already keeps its binary and its settings.</summary>
    public async Task InstallAsync(CancellationToken ct)
    {
        PrintStep(
            "look",
            $"{machine.System}, {machine.Architecture}, {(machine.EngineVersion.Length > 0 ? $"engine {machine.EngineVersion}" : "no engine")}"
        );
        await EnsureEngineAsync(ct);
        if (machine.BinaryHash == request.Binary.Hash)
            PrintStep("binary", "already up to date");
        else if (machine.IsNew)
            await CopyAsync("binary", request.Binary, BinaryPath, "version", ct);
        else
            PrintStep("binary", "kept; to replace it, use gantry cluster upgrade");
        if (request.IsManager)
            await EnsureProgramsAsync(ct);
        if (machine.Firewall.Length > 0)
            await OpenFirewallAsync(ct);
        if (request.Settings.Count == 0)
            return;
        if (machine.IsNew)
            await SaveSettingsAsync(ct);
        else
            PrintStep("config", "kept; to change a setting, edit /etc/gantry/gantry.yaml there and restart Gantry");
    }

    /// <summary>Runs a script as root, and returns its output.</summary>
    /// <param name="advice">What to check if it fails.</param>
    public async Task<string> RunAsync(
        RemoteScript script,
        IReadOnlyList<string> arguments,
        string input,
        string advice,
        CancellationToken ct
    )
    {
        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(input));
        return await shell.RunAsync(
            script,
            arguments,
            stream,
            machine.ThroughSudo,
            CommandTimeout,
            $"{advice} {RetryHint}".TrimStart(),
            ct
        );
    }

    /// <returns>The port that a setting has once the machine is installed, or <c>off</c>.</returns>
    public string GetPort(string setting, int fallback) =>
        (
            (machine.IsNew ? request.Settings.GetValueOrDefault(setting) : null)
            ?? machine.PortSettings.GetValueOrDefault(setting)
        )?.Split(':')[^1]
        ?? $"{fallback}";

    public void PrintStep(string step, string text)
    {
        if (context.IsQuiet)
            return;
        context.Printer.WriteLine($"{step, -7} {TerminalTextSanitizer.Sanitize(text)}");
        context.Printer.Flush();
    }

    private void Validate()
    {
        var target = shell.Target;
        if (machine.Os != "Linux")
            throw new CliException(ExitCode.Error, $"{target} runs {machine.Os}, but nodes must run Linux.");
        if (machine.HasSnapDocker)
            throw new CliException(
                ExitCode.Error,
                $"{target} has Docker from snap, which cannot mount Gantry's secrets and files. Nothing was changed.",
                "Save the data of its volumes, run snap remove docker on that machine, and retry. Gantry then installs the distribution's package."
            );
        if (machine.Root == "no")
            throw new CliException(
                ExitCode.Error,
                $"The user at {target} is not root and cannot use sudo without a password.",
                "Log in as root@…, or allow sudo: echo 'USER ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/gantry"
            );
        if (request.Binary.Architecture is { } ours && ours != machine.Architecture)
            throw new CliException(
                ExitCode.Error,
                $"{target} has architecture {machine.Architecture}, but this gantry binary is for {ours}.",
                $"Pass a binary for {machine.Architecture} with --binary FILE."
            );
    }

    private async Task EnsureEngineAsync(CancellationToken ct)
    {
        if (machine.IsReadyForTasks && (machine.HasManagerTools || !request.IsManager))
        {
            PrintStep("docker", "already installed");
            return;
        }

        var missing =
            machine.IsReadyForTasks ? "git, ssh or SQLite"
            : machine.EngineVersion.Length > 0 ? "the nft or the wg command"
            : "a running Docker Engine";
        if (!request.MayInstall)
            throw new CliException(
                ExitCode.Error,
                $"{shell.Target} is missing {missing}, and --no-install is set.",
                "Install it on that machine: apt-get install docker.io nftables wireguard-tools (dnf install moby-engine nftables wireguard-tools, apk add docker nftables wireguard-tools-wg). Or remove --no-install."
            );
        if (machine.Installer.Length == 0)
            throw new CliException(
                ExitCode.Error,
                $"{shell.Target} is missing {missing}, and has no apt-get, dnf or apk to install it.",
                "Install Docker Engine 20.10 or newer, nft and wg manually. " + RetryHint
            );
        if (context.IsDryRun)
        {
            PrintStep("docker", $"would install the missing packages with {machine.Installer} and start Docker");
            return;
        }

        var version = await shell.RunAsync(
            RemoteScript.InstallDocker,
            [machine.Installer, request.IsManager ? "manager" : "worker"],
            null,
            machine.ThroughSudo,
            InstallTimeout,
            $"Install Docker on that machine manually (the distribution's package, or docs.docker.com/engine/install). {RetryHint}",
            ct
        );
        PrintStep("docker", $"{version.Split('\n')[^1]}, installed and started");
    }

    private async Task CopyAsync(
        string step,
        BinaryUpload binary,
        string path,
        string versionArgument,
        CancellationToken ct
    )
    {
        if (context.IsDryRun)
        {
            PrintStep(step, $"would copy {ByteSizeFormatter.Format(binary.Bytes)} to {path}");
            return;
        }

        await using var file = File.OpenRead(binary.Path);
        await shell.RunAsync(
            RemoteScript.PutBinary,
            [binary.Hash, path, versionArgument],
            file,
            machine.ThroughSudo,
            CopyTimeout,
            $"Check that the disk of {Path.GetDirectoryName(path)} has free space and that the binary is for {machine.Architecture}. {RetryHint}",
            ct
        );
        PrintStep(step, $"{path}, {ByteSizeFormatter.Format(binary.Bytes)} copied");
    }

    private async Task EnsureProgramsAsync(CancellationToken ct)
    {
        foreach (var program in ManagerProgram.All.ExceptBy(machine.Programs, program => program.Name))
        {
            var path = $"{ProgramLocator.LocalFolder}/{program.Name}";
            try
            {
                if (program.Find(request.Binary) is { } local)
                    await CopyAsync(
                        program.Name,
                        await BinaryUpload.CreateAsync(local, ct),
                        path,
                        program.VersionArgument,
                        ct
                    );
                else
                    PrintStep(
                        program.Name,
                        $"skipped, because this machine lacks it; needed only for {program.Purpose}"
                    );
            }
            catch (CliException ex) when (program != ManagerProgram.Etcd)
            {
                // This machine's copy may be for another processor, or only a launcher.
                context.Printer.WriteWarning(
                    $"{ex.Message} For {program.Purpose}, put {program.Name} at {path} on that machine."
                );
            }
        }
    }

    private async Task OpenFirewallAsync(CancellationToken ct)
    {
        // A worker gets the ports of a manager too, because it can be promoted without SSH.
        string[] ports =
        [
            $"{GetPort("ingress-listen", 80)}/tcp",
            $"{GetPort("ingress-tls-listen", 443)}",
            $"{GetPort("mesh-port", 51820)}/udp",
            $"{GetPort("api-listen", 4000)}/tcp",
            $"{GetPort("ui-listen", 4001)}/tcp",
            $"{GetPort("peer-listen", 4003)}/tcp",
            // A node that serves shared volumes closes this port for all but the other nodes.
            $"{ProvisionedResource.NfsPort}/tcp",
            // Nodes listen on it only inside the mesh.
            $"{StaleVolume.Port}/tcp",
        ];
        ports = [.. ports.Where(port => char.IsAsciiDigit(port[0]))];
        if (!context.IsDryRun)
            await RunAsync(RemoteScript.OpenFirewall, [machine.Firewall, .. ports], "", "", ct);
        PrintStep(
            machine.Firewall,
            $"{(context.IsDryRun ? "would allow" : "allows")} {string.Join(", ", ports)}, and DNS from containers"
        );
    }

    private async Task SaveSettingsAsync(CancellationToken ct)
    {
        var text = string.Concat(
            request.Settings.Select(setting =>
                $"{setting.Key}: '{setting.Value.Replace("'", "''", StringComparison.Ordinal)}'\n"
            )
        );
        var names = string.Join(", ", request.Settings.Keys);
        if (context.IsDryRun)
            PrintStep("config", $"would set {names}");
        else if (
            (await RunAsync(RemoteScript.PutSettings, [], text, "", ct)).EndsWith("kept", StringComparison.Ordinal)
        )
            context.Printer.WriteWarning(
                $"{Target} has its own /etc/gantry/gantry.yaml, which is kept. Not set: {names}."
            );
        else
            PrintStep("config", $"/etc/gantry/gantry.yaml, with {names}");
    }
}
