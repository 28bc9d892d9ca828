using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Cli.Remote;
using Gantry.Client.Routes;
using Gantry.Model.Backups;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>The backup from which <c>cluster init --restore</c> brings a cluster back, with all that opens it.</summary>
internal sealed record RecoverySource(
    S3Address Address,
    S3Credentials Credentials,
    RecoveryKey Key,
    BackupManifest Manifest
)
{
    /// <summary>A lost server usually does not refuse a connection, but is silent.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    /// <param name="keyFile">Null uses the keys that <c>cluster init</c> has saved.</param>
    /// <exception cref="CliException">There is no such backup, or no key for it.</exception>
    public static async Task<RecoverySource> FindAsync(
        CommandContext context,
        string url,
        string? endpoint,
        string? keyFile,
        CancellationToken ct
    )
    {
        var (address, credentials) = S3Environment.Read(url, endpoint, context.Environment.Variable);
        var folder = new RecoveryKeyFolder(context.Environment);
        var keys = keyFile is null ? folder.ReadAll().ConvertAll(saved => saved.Key) : [RecoveryKey.ReadFile(keyFile)];
        var finder = new ClusterBackupFinder(keys is [var only] ? only : null, context.Printer.WriteWarning);
        var archive = (
            await new BackupLocation(url, endpoint, context.Environment).FindRestoreSourceAsync(finder, ct)
        ).Archive;
        var key = keys.Find(candidate => candidate.Id == archive.Manifest.RecoveryKeyId)
            ?? throw new CliException(
                ExitCode.Error,
                $"The recovery key of cluster {archive.Manifest.ClusterId} is not in {keyFile ?? folder.Path}. Nothing was changed.",
                "Name its file with --recovery-key-file."
            );
        return new RecoverySource(address, credentials, key, archive.Manifest);
    }

    /// <summary>Asks the saved contexts. Two live clusters would both run the jobs, and write to the same bucket.</summary>
    /// <param name="ownAddresses">Those of the machines that are being set up, which answer in a second run.</param>
    /// <exception cref="CliException">The cluster answers at another address.</exception>
    public async Task ThrowIfAliveAsync(CommandContext context, IEnumerable<string> ownAddresses, CancellationToken ct)
    {
        var others = CliContextFile
            .FromEnvironment(context.Environment.Variable)
            .Load()
            .Contexts.Where(saved => !saved.Addresses.Intersect(ownAddresses).Any());
        var alive = await Task.WhenAll(
            others.Select(async saved => await HasClusterAsync(context, saved, ct) ? saved : null)
        );
        if (alive.OfType<CliContextFileEntry>().FirstOrDefault() is { } found)
            throw new CliException(
                ExitCode.Conflict,
                $"Cluster {Manifest.ClusterId} still answers in context {found.Name}. Nothing was restored.",
                "Switch its managers off first. To rehearse beside it, use gantry server --restore with --as-copy."
            );
    }

    /// <summary>Installs Gantry on the machine, and gives it the cluster's state, unless it has that already.</summary>
    /// <inheritdoc cref="ThrowIfAliveAsync" path="/param|/exception"/>
    public async Task InstallAsync(
        CommandContext context,
        MachineInstaller installer,
        IEnumerable<string> ownAddresses,
        CancellationToken ct
    )
    {
        // The programs are copied while the lost server has its time to answer.
        using var cts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var installing = installer.InstallAsync(cts.Token);
        try
        {
            await ThrowIfAliveAsync(context, ownAddresses, ct);
        }
        catch
        {
            await cts.CancelAsync();
            await installing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await installing;

        string?[] lines =
        [
            Credentials.AccessKeyId,
            Credentials.SecretAccessKey,
            Credentials.SessionToken,
            Address.Region,
            Address.Endpoint,
            Key.Export(),
        ];
        await installer.RunAsync(
            RemoteScript.RestoreServer,
            [Manifest.ClusterId, Address.Url],
            string.Join('\n', lines) + '\n',
            "",
            ct
        );
        installer.PrintStep("restore", Describe());
    }

    public string Describe() => $"cluster {Manifest.ClusterId}, whose last backup is from {Manifest.CreatedAt:u}";

    public override string ToString() => Address.Url;

    private async Task<bool> HasClusterAsync(CommandContext context, CliContextFileEntry saved, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(AnswerTimeout, context.Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            return (await new ApiClient(saved.ToTarget(), context.Time).CallAsync(ClusterApi.Get, linkedCts.Token)).Id
                == Manifest.ClusterId;
        }
        catch (Exception ex) when (ex is CliException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return false;
        }
    }
}
