using System.Text.RegularExpressions;
using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Microsoft.Extensions.Logging;
using Xunit.Sdk;

namespace Gantry.SimulatedTests.Faults;

/// <summary>Runs the steps of someone who changes the storage and the image of a database, and does what the messages say.</summary>
/// <remarks>
/// <list type="number">
/// <item>Empty: the database never starts without rows, unless that was accepted.</item>
/// <item>Rows: only a change to storage that has other data changes its rows.</item>
/// <item>Refused: no harmless change is refused, and neither is one that follows the advice of a refusal.</item>
/// <item>Writers: two servers never run on the same files.</item>
/// <item>Down: the database runs after each step.</item>
/// </list>
/// </remarks>
internal sealed partial class StorageRun
{
    private const int FirstVersion = 15;

    private readonly TestCluster _cluster;
    private readonly SimulatedDatabase _database;
    private readonly HashSet<string> _volumesMadeByHand = [];
    private StorageFile _file;

    private StorageRun(TestCluster cluster, Storage storage)
    {
        _cluster = cluster;
        _database = new SimulatedDatabase(cluster);
        _file = new StorageFile(storage, _database.AddImage(FirstVersion, isHealthy: true), FirstVersion);
    }

    private enum Outcome
    {
        SameRows,
        OtherRows,
        AnyRows,
    }

    private TestContainer Server => _database.Servers.Single();

    /// <returns>The first rule that was broken, as <c>RULE: DETAILS</c>; null if none was.</returns>
    public static async Task<string?> FindViolationAsync(List<StorageStep> steps)
    {
        await Restic.SkipIfMissingAsync();
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var run = new StorageRun(cluster, steps[0].Storage);
        await run.StartAsync();
        foreach (var step in steps.Skip(1))
        {
            try
            {
                await run.RunAsync(step);
            }
            catch (XunitException ex)
            {
                return $"{ex.Message} after {step}";
            }
        }

        return null;
    }

    [GeneratedRegex(@"--accept \S+")]
    private static partial Regex AcceptRegex();

    [GeneratedRegex("'gantry ((?:backup restore|service scale) [^']+)'")]
    private static partial Regex CommandRegex();

    [GeneratedRegex(@"on node (?<node>\S+) `(?:mkdir -p|docker volume create) (?<target>\S+) && cp -a ")]
    private static partial Regex CopyRegex();

    [GeneratedRegex("`name: \"?([^\"`]+)\"?`")]
    private static partial Regex NameRegex();

    private static List<string> FindCommands(string message) =>
        [.. CommandRegex().Matches(message).Select(match => match.Groups[1].Value).Distinct()];

    private async Task StartAsync()
    {
        // Then any node with data can be switched off.
        await _cluster.RunAsync("node cordon one");
        _cluster.WriteFile("shop/pg/.gitkeep", "");
        _cluster.Client.WorkingDirectory = _cluster.GetClientPath("shop");
        await DeployAsync(_file);
    }

    private async Task RunAsync(StorageStep step)
    {
        string[] rows = [.. SimulatedDatabase.ReadRows(Server), $"{_cluster.Time.Clock.GetUtcNow():O}"];
        SimulatedDatabase.WriteRows(Server, rows);
        await CrowdAsync(Server.Node);
        // Long enough for a sync of the standby copy.
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(25));

        _cluster.Log("test", LogLevel.Information, $"{step}", null);
        var outcome = Outcome.SameRows;
        if (step.Action <= StorageAction.Force)
            outcome = await SwitchAsync(step);
        else
            await ChangeAsync(step.Action);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.False(_database.HadSecondWriter, "Writers: two servers have run on the same files");
        Assert.True(_database.Servers.Count == 1, $"Down: {_database.Servers.Count} servers run");
        var found = SimulatedDatabase.ReadRows(Server);
        Assert.True(found.Length > 0 || outcome == Outcome.AnyRows, $"Empty: {Server} has no rows");
        Assert.True(found.SequenceEqual(rows) || outcome != Outcome.SameRows, $"Rows: {Server} has other rows");
    }

    /// <summary>Makes the scheduler prefer another node, so that only a rule keeps the database with its data.</summary>
    private async Task CrowdAsync(TestNode node)
    {
        var file = Path.GetFullPath(_cluster.GetClientPath("../crowd.yaml"));
        _cluster.WriteFile(
            file,
            $$"""
            services:
              main:
                image: 'sim:runs'
                deploy:
                  placement: {constraints: [node.name == {{node}}]}
                  resources: {reservations: {cpus: '0.5', memory: 500M} }
            """
        );
        await RunAsync($"deploy crowd --yes -f {file}");
    }

    private Task ChangeAsync(StorageAction action) =>
        action switch
        {
            StorageAction.Respell => DeployAsync(_file with { Edits = _file.Edits + 1 }),
            StorageAction.RestartStartFirst => RestartStartFirstAsync(),
            StorageAction.Upgrade => DeployAsync(GetUpgrade(isHealthy: true)),
            StorageAction.FailUpgrade => FailUpgradeAsync(),
            StorageAction.RenameProject => RenameProjectAsync(),
            StorageAction.RestoreAndFailOver => RestoreAndFailOverAsync(),
            StorageAction.Recreate => RecreateAsync(removesVolumes: false),
            StorageAction.RecreateWithoutVolumes => RecreateAsync(removesVolumes: true),
            StorageAction.Switch or StorageAction.RemoveAndSwitch or StorageAction.Force or _ =>
                throw new ArgumentOutOfRangeException(nameof(action)),
        };

    private async Task<Outcome> SwitchAsync(StorageStep step)
    {
        var source = SimulatedDatabase.GetFolder(Server);
        if (step.Action == StorageAction.RemoveAndSwitch)
            await RunAsync("stack rm shop --yes");

        var next = _file with { Storage = step.Storage, AdvisedVolume = null };
        if (next.HasSameFiles(_file))
        {
            // The same path on another node is another folder.
            var isOnOtherNode = _cluster.Nodes.Any(node =>
                node.GetPath(SimulatedDatabase.Folder) is var folder
                && folder != source
                && Directory.EnumerateFiles(folder).Any()
            );
            if (!isOnOtherNode || await TryDeployAsync(next) is not { } move)
                await DeployAsync(next);
            else
                await DeployAsync(move.Contains("would start on node", StringComparison.Ordinal) ? _file : next);
            return Outcome.SameRows;
        }

        if (await TryDeployAsync(next) is not { } refusal)
            return Outcome.OtherRows;

        if (step.Action == StorageAction.Force && AcceptRegex().Matches(refusal) is { Count: > 0 } options)
        {
            await DeployAsync(next, string.Join(' ', options.Select(option => option.Value).Distinct()));
            return Outcome.AnyRows;
        }

        await DeployAsync(await FollowAsync(refusal, source, next));
        return Outcome.SameRows;
    }

    /// <param name="source">The folder with the present files.</param>
    /// <returns>The file to deploy afterwards.</returns>
    private async Task<StorageFile> FollowAsync(string refusal, string source, StorageFile next)
    {
        if (NameRegex().Match(refusal) is { Success: true } name)
            return next with { AdvisedVolume = name.Groups[1].Value };
        if (CopyRegex().Match(refusal) is not { Success: true } copy)
            return _file;

        foreach (
            var command in FindCommands(refusal)
                .Where(command => command.StartsWith("service", StringComparison.Ordinal))
        )
            await RunAsync(command);
        Assert.True(_database.Servers is [], "Writers: the advice copies the files of a server that runs");
        var node = _cluster[copy.Groups["node"].Value];
        var target = copy.Groups["target"].Value;
        if (!target.StartsWith('/'))
        {
            await node.Engine.Volumes.CreateAsync(new(target), TestContext.Current.CancellationToken);
            _volumesMadeByHand.Add(target);
        }

        var folder = target.StartsWith('/') ? node.GetPath(target) : node.GetVolumePath(target, "");
        foreach (var file in Directory.GetFiles(source))
            File.Copy(file, Path.Join(folder, Path.GetFileName(file)));
        return next;
    }

    private async Task RestartStartFirstAsync()
    {
        await DeployAsync(_file with { StartsFirst = true });
        await RunAsync("service restart shop_db");
    }

    private StorageFile GetUpgrade(bool isHealthy) =>
        _file with
        {
            Image = _database.AddImage(_file.Version + 1, isHealthy),
            Version = _file.Version + 1,
        };

    private async Task FailUpgradeAsync()
    {
        var failure = await TryDeployAsync(GetUpgrade(isHealthy: false));
        Assert.True(failure is not null, "Down: a broken image was deployed with success");

        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        // Without a backup, the only way is forward.
        var wayBack = FindCommands(failure);
        foreach (var command in wayBack)
            await RunAsync(command);
        await DeployAsync(wayBack.Count > 0 ? _file : GetUpgrade(isHealthy: true));
    }

    private async Task RenameProjectAsync()
    {
        Directory.Move(_cluster.Client.WorkingDirectory, _cluster.Client.WorkingDirectory += "x");

        (_cluster.Client.IsTerminal, _cluster.Client.Input) = (true, "n\n");
        var result = await _cluster.TryRunAsync("up");
        _cluster.Client.IsTerminal = false;

        Assert.True(
            _cluster.RunningContainers().Count(container => container.Service != "crowd_main") == 1,
            "Empty: a second stack runs beside the first"
        );
        if (NameRegex().Match(result.Out + result.Error) is { Success: true } name)
            await DeployAsync(_file with { Name = name.Groups[1].Value });
    }

    private async Task RecreateAsync(bool removesVolumes)
    {
        if (removesVolumes && _file.HasBackups)
            await RunAsync("backup run shop_db");
        await RunAsync(removesVolumes ? "stack rm shop --volumes --yes" : "stack rm shop --yes");
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        var refusal = removesVolumes ? await TryDeployAsync(_file) : null;

        // Gantry removes no volume that it has not created, so a stale copy of it may be left.
        var reset = _volumesMadeByHand.Select(volume => $"volume reset {volume}");
        if (reset.FirstOrDefault(command => refusal?.Contains(command, StringComparison.Ordinal) is true) is { } advice)
        {
            await RunAsync($"{advice} --yes");
            await DeployAsync(_file);
            await RunAsync("backup restore shop_db");
            return;
        }

        if (refusal is not null)
            await RunAsync(
                FindCommands(refusal).FirstOrDefault() ?? throw FailException.ForFailure($"Refused: {refusal}")
            );
        await DeployAsync(_file);
    }

    private async Task RestoreAndFailOverAsync()
    {
        if (!_file.HasStandby)
            return;

        var backup = await RunAsync("backup run shop_db");
        SimulatedDatabase.WriteRows(Server, ["the rest"]);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
        var (home, volume) = (Server.Node, Server.Details.Mounts.Single().Name);
        await RunAsync($"backup restore {backup}");

        home.PowerOff();
        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await RunAsync($"volume failover {volume} --yes");
        await home.StartAsync();
    }

    private async Task DeployAsync(StorageFile file, string options = "")
    {
        var refusal = await TryDeployAsync(file, options);
        Assert.True(refusal is null, $"Refused: {refusal}");
    }

    /// <returns>Why it has failed; null if it has not.</returns>
    private async Task<string?> TryDeployAsync(StorageFile file, string options = "")
    {
        _cluster.WriteFile("compose.yaml", $"{file}");
        var result = await _cluster.TryRunAsync($"up --yes --timeout 10m {options}");
        if (result.ExitCode != ExitCode.Ok)
            return result.Error;

        _file = file;
        return null;
    }

    private async Task<string> RunAsync(string command)
    {
        var confirmation = command.StartsWith("backup restore", StringComparison.Ordinal) ? " --yes" : "";
        var result = await _cluster.TryRunAsync(command + confirmation);
        Assert.True(result.ExitCode == ExitCode.Ok, $"Refused: gantry {command}: {result.Error}");
        return result.Out.Trim();
    }
}
