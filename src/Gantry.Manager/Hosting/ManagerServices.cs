using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Delivery.RegistryLogins;
using Gantry.Manager.Features.Observe.Events;
using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Hosting;

/// <summary>Composes a manager: the sessions with workers, the leader's loops, and the features.</summary>
internal static class ManagerServices
{
    /// <summary>
    /// Starts nothing. The host runs the <see cref="TaskStatusInbox"/> and each <see cref="LeaderLoop"/>, and calls
    /// <see cref="ControlApiRoutes.MapControlApi"/>.
    /// </summary>
    public static IServiceCollection AddManager(this IServiceCollection services, ManagerOptions options)
    {
        ControlApiRoutes.RefuseBareLineFeeds();
        var clock = MonotonicClock.FromSnapshot(options.Store.Current, options.Time);
        return services
            .AddSingleton(options.Store)
            .AddSingleton(options.Keys)
            .AddSingleton(options.Authority)
            .AddSingleton(options.Cipher)
            .AddSingleton(options.Token)
            .AddSingleton(options.Blobs)
            .AddSingleton(options.Backups)
            .AddSingleton(options.Restic)
            .AddSingleton(options.Checkouts)
            .AddSingleton(options.Status)
            .AddSingleton(options.ListManagers)
            .AddSingleton(options.Ids)
            .AddSingleton(options.Acme)
            .AddSingleton(options.ReservedPorts)
            .AddSingleton(clock)
            .AddSingleton<TimeProvider>(clock)
            .AddSingleton(EventSealSigner.Open(options.Keys))
            .AddSingleton(new NodeAuthenticator(options.Authority, options.Store, options.Time))
            .AddSingleton<RequestAuthenticator>()
            .AddSingleton<WriteConcurrencyLimiter>()
            .AddSingleton<IdempotencyStore>()
            .AddSingleton<LeaderLoop>(provider => CreateReconcileLoop(provider, options, clock))
            .AddDispatch(options, clock)
            .AddOpenApiDocument()
            .AddFeatures();
    }

    private static ReconcileLoop CreateReconcileLoop(
        IServiceProvider provider,
        ManagerOptions options,
        MonotonicClock clock
    )
    {
        return new ReconcileLoop(
            options.Store,
            (tx, scope, now) =>
                ReconcileRound.Advance(tx, scope, now, options.Ids, clock.RunsSince, clockLead: clock.Lead),
            clock,
            provider.GetRequiredService<ILogger<ReconcileLoop>>()
        );
    }

    private static IServiceCollection AddDispatch(
        this IServiceCollection services,
        ManagerOptions options,
        TimeProvider clock
    ) =>
        services
            .AddSingleton<TaskStatusInbox>()
            .AddSingleton<NodeRecordUpdater>()
            .AddSingleton<NodeHeartbeatTracker>()
            .AddSingleton<NodeResourceUsageCache>()
            .AddSingleton<ImageRelay>()
            .AddSingleton<Func<Snapshot, ServiceTask, AssignedTask?>>(AssignedTaskMapper.CreateTask)
            .AddSingleton(provider => new WorkerSessions(
                options.Store,
                provider.GetRequiredService<TaskStatusInbox>(),
                provider.GetRequiredService<NodeRecordUpdater>(),
                provider.GetRequiredService<NodeHeartbeatTracker>(),
                provider.GetRequiredService<NodeResourceUsageCache>(),
                new PendingWorkerStreams(),
                (host, stack) => EncryptedRegistryLoginReader.Find(options.Store.Current, host, stack, options.Cipher),
                value => options.Cipher.Open(value),
                options.ListManagers,
                options.Authority,
                provider.GetRequiredService<ImageRelay>(),
                clock
            ))
            .AddSingleton<IManagerClient>(provider => provider.GetRequiredService<WorkerSessions>())
            .AddSingleton(provider => provider.GetRequiredService<WorkerSessions>().NodeClient)
            .AddSingleton<IWorkerContacts>(provider => provider.GetRequiredService<WorkerSessions>())
            .AddSingleton<LeaderLoop, NodeFailureDetector>()
            .AddSingleton<LeaderLoop, ResourceUsageRecorder>()
            .AddSingleton<LeaderLoop, CaRotationLoop>();
}
