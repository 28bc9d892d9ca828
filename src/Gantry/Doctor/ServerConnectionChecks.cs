using Gantry.Cli.Client;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Nodes;

namespace Gantry.Doctor;

/// <summary>
/// Checks the connection from the command line to the server, nearest part first, and stops at the first problem.
/// </summary>
/// <param name="machine">The role of this machine; null if it can be neither server nor worker.</param>
internal sealed class ServerConnectionChecks(CommandContext context, DataFolderProbeResult? machine)
{
    private static readonly TimeSpan MeshTimeout = TimeSpan.FromSeconds(30);

    private readonly List<DoctorCheck> _checks = [];

    /// <summary>Whether the target server is on another machine.</summary>
    public bool IsElsewhere
    {
        get
        {
            try
            {
                return context.Target.Addresses.Any(a => a is not ApiAddress.UnixSocketAddress);
            }
            catch (CliException)
            {
                // RunAsync reports the error.
                return false;
            }
        }
    }

    public async Task<IReadOnlyList<DoctorCheck>> RunAsync(CancellationToken ct)
    {
        if (!CheckContexts() || ResolveTarget() is not { } target)
            return _checks;
        if (IsNobody(target))
        {
            // A worker connects to its manager by itself; its administrator may have no access to the server.
            _checks.Clear();
            if (machine is not { HasNode: true })
                Add(
                    "server",
                    DoctorCheckResult.Warn,
                    "No server is running on this machine, and no other server is configured.",
                    "Start a server with gantry server, make this machine a worker with gantry worker --join, or select a server with --host."
                );
            return _checks;
        }

        foreach (var socket in target.Addresses.OfType<ApiAddress.UnixSocketAddress>())
            CheckSocket(socket.Path);
        await CheckServerAsync(target, ct);
        return _checks;
    }

    private bool IsNobody(ApiClientConfiguration target) =>
        machine is { HasServer: false }
        && target.Addresses is [ApiAddress.UnixSocketAddress { Path: ApiAddress.DefaultSocketPath }]
        && !File.Exists(ApiAddress.DefaultSocketPath);

    private void AddPassed(string name, string detail) => Add(name, DoctorCheckResult.Pass, detail, fix: null);

    private void Fail(string name, string detail, string? fix) => Add(name, DoctorCheckResult.Fail, detail, fix);

    private void Add(string name, DoctorCheckResult result, string detail, string? fix) =>
        _checks.Add(new DoctorCheck(name, DoctorCheckComponent.Server, result, detail, fix));

    private bool CheckContexts()
    {
        var file = CliContextFile.FromEnvironment(context.Environment.Variable);
        try
        {
            var contexts = file.Load();
            var open =
                !OperatingSystem.IsWindows()
                && File.Exists(file.Path)
                && (File.GetUnixFileMode(file.Path) & ~(UnixFileMode.UserRead | UnixFileMode.UserWrite)) != 0;
            if (open)
                Fail(
                    "context file",
                    $"{file.Path} is readable by other users and contains tokens.",
                    $"chmod 600 {file.Path}"
                );
            else
                AddPassed("context file", contexts.Contexts.Count == 0 ? "not needed for the local socket" : file.Path);
            return true;
        }
        catch (CliException ex)
        {
            Fail("context file", ex.Message, ex.Hint);
            return false;
        }
    }

    private ApiClientConfiguration? ResolveTarget()
    {
        try
        {
            var target = context.Target;
            AddPassed("server address", target.ToString());
            return target;
        }
        catch (CliException ex)
        {
            Fail("server address", ex.Message, ex.Hint);
            return null;
        }
    }

    private void CheckSocket(string path)
    {
        if (!File.Exists(path))
            Fail(
                "socket",
                $"{path} does not exist.",
                "Start the server with gantry server, or select another with --host."
            );
        else if (
            OperatingSystem.IsWindows()
            || (File.GetUnixFileMode(path) & (UnixFileMode.OtherRead | UnixFileMode.OtherWrite)) == 0
        )
            AddPassed("socket", path);
        else
            Fail("socket", $"{path} is accessible to every user of this machine.", $"chmod o-rw {path}");
    }

    private async Task CheckServerAsync(ApiClientConfiguration target, CancellationToken ct)
    {
        try
        {
            await using (var answer = await context.Api.OpenAsync(ClusterApi.GetServer, ct))
                CheckClock(answer);
            var system = await context.Api.CallAsync(ClusterApi.GetServer, ct);

            // The context may have several managers, and the checks below are those of this one.
            var index = _checks.FindIndex(check => check.Name == "server address");
            _checks[index] = _checks[index] with { Detail = $"{context.Api.LastAddress}" };
            AddPassed(
                "server",
                system.Version == ProductVersion.Text
                    ? $"{system.Version} on {system.NodeName}"
                    : $"{system.Version} on {system.NodeName}; this client is {ProductVersion.Text}"
            );
            foreach (var check in system.Checks)
                Add(
                    check.Name,
                    check.Problem is null ? DoctorCheckResult.Pass : DoctorCheckResult.Fail,
                    check.Problem ?? check.Detail ?? "",
                    fix: null
                );
            await CheckNodesAsync(ct);
            await CheckBootAsync(ct);
            await CheckManagersAndBackupsAsync(ct);
        }
        catch (CliException ex) when (ex.Code == "forbidden")
        {
            Add("server", DoctorCheckResult.Warn, $"It answers, but was not checked. {ex.Message}", ex.Hint);
        }
        catch (CliException ex)
        {
            Fail("server", $"{target}: {ex.Message}", ex.Hint);
        }
    }

    private void CheckClock(HttpExchange answer)
    {
        // For a server on this machine, both clocks are the same.
        if (IsElsewhere && answer.Response.Headers.Date is { } there)
            _checks.Add(
                ClockCheck.Evaluate(there - context.Time.GetUtcNow(), "server") with
                {
                    Name = "server clock",
                    Part = DoctorCheckComponent.Server,
                }
            );
    }

    private async Task CheckManagersAndBackupsAsync(CancellationToken ct)
    {
        try
        {
            var status = await ClusterStatusCommand.ReadAsync(context, ct);
            // BackupCheck reports failed backups with their cause. A broken service is only a warning.
            foreach (
                var condition in status.Conditions.Where(condition => condition.Type != ConditionType.BackupFailed)
            )
                Add(
                    ConditionsCommand.FormatSubject(condition),
                    condition.Kind is Condition.OfNode or Condition.OfCluster
                        ? DoctorCheckResult.Fail
                        : DoctorCheckResult.Warn,
                    condition.Message,
                    condition.Fix
                );
            var checks = QuorumCheck.Evaluate(status).Concat(BackupCheck.Evaluate(status, context.Time.GetUtcNow()));
            _checks.AddRange(checks.Select(check => check with { Part = DoctorCheckComponent.Server }));
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.NotFound)
        {
            Add(
                "backups",
                DoctorCheckResult.Warn,
                "This version of the server does not support backups.",
                "Upgrade the server."
            );
        }
    }

    // A single server boots with its manager.
    private async Task CheckBootAsync(CancellationToken ct)
    {
        if (await context.Api.CallAsync(ClusterApi.Get, ct) is { Nodes.Count: > 1, NeedSecretsAtBoot: { } services })
            Add(
                "boot",
                DoctorCheckResult.Warn,
                $"On a node that boots while no manager is reachable, these services wait for their secrets or TLS keys: {string.Join(", ", services)}.",
                "To let nodes save them on their disks: gantry cluster update --secrets-on-disk"
            );
    }

    private async Task CheckNodesAsync(CancellationToken ct)
    {
        var nodes = await context.Api.CallAsync(NodeApi.List, ct);
        foreach (var node in nodes.Items)
        {
            // Conditions are listed with the status of the cluster.
            if (node.Conditions.Count > 0)
                continue;
            if (node is { State: NodeState.Ready, Problem: null })
                AddPassed($"node {node.Name}", $"engine {node.Facts.EngineVersion}, {node.Tasks} tasks");
            else
                Fail(
                    $"node {node.Name}",
                    node.Problem ?? $"The state of the node is {node.State}.",
                    $"Run gantry node inspect {node.Name} for details, and gantry doctor on that machine."
                );
        }

        if (nodes.Items.Count(node => node is { State: NodeState.Ready, Problem: null }) > 1)
            _checks.Add(
                MeshCheck.Evaluate(await context.Api.CallAsync(NetworkApi.GetStatus, MeshTimeout, ct)) with
                {
                    Part = DoctorCheckComponent.Server,
                }
            );
    }
}
