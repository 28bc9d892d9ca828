using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;
using Gantry.SimulatedTests.Sources;
using Gantry.Testing;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>
/// A stack that can be changed in every way, from a folder or a repository. Each way changes one value of the service <c>web</c>,
/// which never gets healthy with a value that begins with <c>bad</c>.
/// </summary>
internal sealed class ChangedShop(FollowedShop shop, bool followsGit, string settings) : IAsyncDisposable
{
    public const string Files = "CODE";
    public const string Variable = "X";
    public const string OtherVariable = "Y";
    public const string Secret = "TOKEN";
    public const string Image = "image";
    public const string Form = "schedule";

    /// <summary>The end of a value with which the health check takes long to decide.</summary>
    public const string Slow = "-slow";

    private readonly CommitStatusApi _statuses = new();
    private readonly Dictionary<string, string> _commits = [];

    public TestCluster Cluster => shop.Cluster;

    /// <param name="settings">Further keys of <c>web</c>'s <c>deploy</c>.</param>
    public static async Task<ChangedShop> StartAsync(bool followsGit = false, string settings = "")
    {
        var changed = new ChangedShop(await FollowedShop.StartAsync(), followsGit, settings);
        await changed.DeployFirstAsync();
        return changed;
    }

    /// <summary>Makes one change, lets its release end, and checks that just the services of its plan have got new containers.</summary>
    public async Task ChangeAsync(string kind, string value)
    {
        await PrepareAsync(kind, value);
        var planned = await ListPlannedAsync(kind, value);
        var known = Cluster.History.Select(container => container.Id).ToHashSet();

        await SendAsync(kind, value, options: "");
        await SettleAsync();

        var started = Cluster.History.Where(container => !known.Contains(container.Id));
        Assert.Equal(planned.Order(), started.Select(container => container.Service).Distinct().Order());
    }

    /// <summary>Makes one change, and returns while its release waits for the health check.</summary>
    public async Task LeaveWaitingAsync(string kind, string value)
    {
        await PrepareAsync(kind, value + Slow);
        await SendAsync(kind, value + Slow, "--detach");
        await Cluster.AdvanceUntilAsync(() => Cluster.RunningContainers("shop_web").Count == 2);
    }

    public async Task RollBackAsync()
    {
        await Cluster.RunAsync("stack rollback shop");
        await SettleAsync();
    }

    /// <summary>Returns what the containers of <c>web</c> have, by the kind of change; nothing if none runs.</summary>
    public Dictionary<string, string?> Read()
    {
        if (Cluster.RunningContainers("shop_web") is not [var web, ..])
            return [];
        var values = new[] { Files, Variable, OtherVariable, Secret }.ToDictionary(name => name, web.GetVariable);
        values[Image] = shop.GetImageContent(web);
        return values;
    }

    /// <summary>Whether the git server shows the commit of these files as a success.</summary>
    public bool IsGreen(string code) => _statuses.List(_commits[code]) is [.., "success"];

    public ValueTask DisposeAsync() => shop.DisposeAsync();

    private static ApiRequest<StackChangeResponse> SubmitForm(string schedule) =>
        StackApi.Edit.Bind("shop", new StackEditRequest("db", BackupSchedule: schedule));

    private async Task PrepareAsync(string kind, string value)
    {
        if (kind == Files)
            await WriteFilesAsync(value);
        else if (kind == Image)
            PushImage(value);
        else if (kind == Secret)
            Cluster.Client.Input = value;
    }

    private string FormatCommand(string kind, string value) =>
        kind switch
        {
            Files => $"{(followsGit ? "source sync" : "deploy")} shop --yes",
            Secret => "secret set token -p shop",
            Image => "stack redeploy shop",
            _ => $"env set -p shop {kind}={value} --yes",
        };

    private Task SendAsync(string kind, string value, string options) =>
        kind == Form
            ? Cluster.CallAsync(SubmitForm(value))
            : Cluster.TryRunAsync($"{FormatCommand(kind, value)} {options}");

    /// <returns>The services that a dry run says will get new containers; none if it is refused.</returns>
    private async Task<IEnumerable<string>> ListPlannedAsync(string kind, string value)
    {
        if (kind == Form)
            return ListStarting((await Cluster.CallAsync(SubmitForm(value).AsDryRun())).Plan);
        var dryRun = $"{FormatCommand(kind, value)} --dry-run";
        if (kind == Secret)
            return (await Cluster.RunAsync(dryRun))
                .Out.Split('\n')
                .Where(line => line.StartsWith("Would replace", StringComparison.Ordinal))
                .Select(line => line.Split(' ')[^1].TrimEnd('.'));
        var isRefused = kind == Image && Cluster.Nodes[0].State!.FindStack("shop")!.IsStopped;
        return isRefused ? [] : ListStarting((await Cluster.GetAsync<StackChangeResponse>(dryRun)).Plan);
    }

    private static IEnumerable<string> ListStarting(StackChangePlan plan) =>
        from service in plan.Services
        where service.Tasks.Any(task => task.Kind is PlannedChangeType.Create or PlannedChangeType.Replace)
        select $"shop_{service.Service}";

    private async Task SettleAsync()
    {
        await Cluster.AdvanceUntilAsync(() =>
            Cluster.Nodes[0].State!.GetDeployments("shop").All(d => d.State != DeploymentState.Running)
        );
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(12));
    }

    private async Task DeployFirstAsync()
    {
        shop.Git.Api = _statuses;
        Cluster.WriteFile("status", _statuses.Token);
        PushImage("0");
        await WriteFilesAsync("0");
        Cluster.Client.Input = "0";
        await Cluster.RunAsync("secret set token -p shop");
        await Cluster.RunAsync(followsGit ? $"{shop.Follow} --status-token-file status" : "up");
    }

    private void PushImage(string content)
    {
        shop.PushImage("app:main", content);
        var image = new SimulatedImage
        {
            Content = content,
            ByEnvironment = variables => SelectBehaviour([.. variables.Values, content]),
        };
        Cluster.Nodes[0].Engine.AddRemoteImage("app:main", image);
    }

    private static SimulatedImage SelectBehaviour(List<string> values)
    {
        var delay = TimeSpan.FromSeconds(
            values.Exists(value => value.EndsWith(Slow, StringComparison.Ordinal)) ? 30 : 1
        );
        return values.Exists(value => value.StartsWith("bad", StringComparison.Ordinal))
            ? new() { UnhealthyAfter = delay }
            : new() { HealthyAfter = delay };
    }

    private async Task WriteFilesAsync(string code)
    {
        var compose = $$$"""
            name: shop
            services:
              web:
                image: app:main
                environment: {CODE: '{{{code}}}', X: '${X:-0}', Y: '${Y:-0}'}
                healthcheck: {test: check, interval: 1s, retries: 1}
                deploy: { {{{settings}}} }
                x-gantry: {secret_env: {TOKEN: token}}
              db:
                image: sim:runs
                volumes: [data:/data]
            volumes: {data: {}}
            secrets: {token: {x-gantry: {stored: true} }}
            """;
        if (followsGit)
            _commits[code] = await shop.Git.CommitAsync(code, [("compose.yaml", compose)]);
        else
            Cluster.WriteFile("compose.yaml", compose);
    }
}
