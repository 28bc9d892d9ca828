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

    /// <summary>Makes one change, and lets its release end.</summary>
    public async Task ChangeAsync(string kind, string value)
    {
        await BeginChangeAsync(kind, value, options: "");
        await SettleAsync();
    }

    /// <summary>Makes one change, and returns while its release waits for the health check.</summary>
    public async Task LeaveWaitingAsync(string kind, string value)
    {
        await BeginChangeAsync(kind, $"{value}{Slow}", "--detach");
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

    private async Task BeginChangeAsync(string kind, string value, string options)
    {
        switch (kind)
        {
            case Files:
                await WriteFilesAsync(value);
                await Cluster.TryRunAsync($"{(followsGit ? "source sync" : "deploy")} shop --yes {options}");
                break;
            case Secret:
                Cluster.Client.Input = value;
                await Cluster.TryRunAsync($"secret set token -p shop {options}");
                break;
            case Image:
                PushImage(value);
                await Cluster.TryRunAsync($"stack redeploy shop {options}");
                break;
            case Form:
                await Cluster.CallAsync(StackApi.Edit.Bind("shop", new StackEditRequest("db", BackupSchedule: value)));
                break;
            default:
                await Cluster.TryRunAsync($"env set -p shop {kind}={value} --yes {options}");
                break;
        }
    }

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
