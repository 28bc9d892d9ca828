using Gantry.Model.Api;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Docker.Imports;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Provisioning;
using Gantry.Worker.Session;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Workers;

/// <summary>Gives each command that a manager can send its handler.</summary>
internal static class NodeCommandServices
{
    public static IServiceCollection AddNodeCommands(this IServiceCollection services, WorkerOptions options) =>
        services
            .AddSingleton<TaskLogStream>()
            .AddSingleton<ExecStream>()
            .AddSingleton<NodeNetworkStatusReader>()
            .AddSingleton<ImageCommands>()
            .AddSingleton<VolumeCommands>()
            .AddSingleton<ProvisioningCommands>()
            .AddSingleton<ImportCommands>()
            .AddSingleton(provider => new TunnelCommands(
                options.Platform.Engine,
                provider.GetRequiredService<NodeTaskReconciler>(),
                options.Repositories.WorkFolder,
                options.Platform.Time
            ))
            .AddSingleton(provider => new NodeCommandServer(
                options.Manager,
                options.Identity.Id,
                CreateTable(provider, options),
                options.Settings.Provisioning.RefusesOperations,
                provider.GetRequiredService<ILogger<NodeCommandServer>>()
            ));

    private static NodeCommandTable CreateTable(IServiceProvider provider, WorkerOptions options)
    {
        var table = new NodeCommandTable();
        AddStreams(table, provider);
        AddReads(table, provider, options.Identity.Name);
        provider.GetRequiredService<TunnelCommands>().AddTo(table);
        provider.GetRequiredService<ImageCommands>().AddTo(table);
        provider.GetRequiredService<VolumeCommands>().AddTo(table);
        provider.GetRequiredService<ProvisioningCommands>().AddTo(table);
        provider.GetRequiredService<ImportCommands>().AddTo(table);
        table.Add<NodeCommand.FindPortHolders, IReadOnlyList<HeldPort>>(
            (find, call) => HeldPortFinder.FindAsync(options.Platform.Network, find.Ports, call.Aborted)
        );
        var ingress = provider.GetRequiredService<IngressProcessSupervisor>();
        options.Platform.Process.CreateUpgrader(ingress.IsCurrentAsync).AddTo(table);
        table.ThrowIfIncomplete();
        return table;
    }

    private static void AddStreams(NodeCommandTable table, IServiceProvider provider)
    {
        var logs = provider.GetRequiredService<TaskLogStream>();
        table.AddStream<NodeCommand.ReadLogs>(logs.RunAsync);
        table.AddStream<NodeCommand.ReadKeptLogs>(logs.RunAsync);
        table.AddStream<NodeCommand.Exec>(provider.GetRequiredService<ExecStream>().RunAsync);
    }

    private static void AddReads(NodeCommandTable table, IServiceProvider provider, string nodeName)
    {
        var usage = provider.GetRequiredService<TaskUsageSampler>();
        var ingress = provider.GetRequiredService<IngressProcessSupervisor>();
        var network = provider.GetRequiredService<NodeNetworkStatusReader>();
        table.Add<NodeCommand.ReadTaskUsage, IReadOnlyList<TaskResourceUsage>>(
            (_, _) => Task.FromResult(usage.Read(nodeName))
        );
        table.Add<NodeCommand.ReadBackendTraffic, IReadOnlyList<BackendTraffic>>(
            (read, call) => ingress.ReadBackendsAsync(read.Addresses, call.Aborted)
        );
        table.Add<NodeCommand.ReadNetworkStatus, NodeNetworkStatus>((_, call) => network.ReadAsync(call.Aborted));
    }
}
