using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Events;
using Gantry.Manager.Features.Ingress;
using Gantry.Manager.Features.Registries;
using Gantry.Manager.ImageStore;
using Gantry.Manager.Leadership;
using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.Orchestration.Schedule;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>Creates all parts of a manager on an open store, in the order in which they start.</summary>
internal sealed class ManagerComponents
{
    public ManagerComponents(
        StateStore store,
        BlobStore blobs,
        DataKeyCipher cipher,
        EventSealSigner seals,
        ClusterCertificateAuthority authority,
        Func<IReadOnlyList<string>> managers,
        IdGenerator ids,
        AcmeSettings acme,
        MonotonicClock time,
        ILoggerFactory logs
    )
    {
        Store = store;
        Ids = ids;
        Events = new EventIntegrityVerifier(store, seals);
        Inbox = new TaskStatusInbox(store, time, logs.CreateLogger<TaskStatusInbox>());
        Registration = new NodeRecordUpdater(store, time);
        var heartbeats = Heartbeats = new NodeHeartbeatTracker(time);
        Sessions = new WorkerSessions(
            store,
            Inbox,
            Registration,
            heartbeats,
            Usages,
            new PendingWorkerStreams(),
            host => EncryptedRegistryLoginReader.Find(store.Current, host, cipher),
            value => cipher.Open(value),
            managers,
            authority,
            new ImageRelay(store, blobs, time, logs.CreateLogger<ImageRelay>()),
            time
        );
        var placer = new TaskPlacerCache();
        LeaderLoops =
        [
            new ReconcileLoop(
                store,
                (tx, scope, now) => ReconcileRound.Advance(tx, scope, now, ids, time.RunsSince, placer),
                time,
                logs.CreateLogger<ReconcileLoop>()
            ),
            new NodeFailureDetector(store, heartbeats, time, logs.CreateLogger<NodeFailureDetector>()),
            new ResourceUsageRecorder(store, Usages, time, logs.CreateLogger<ResourceUsageRecorder>()),
            new VolumeMoveLoop(store, Sessions.OpenAsync, time, logs.CreateLogger<VolumeMoveLoop>()),
            new CaRotationLoop(store, authority, time, logs.CreateLogger<CaRotationLoop>()),
            new IngressCertificateRenewalLoop(
                store,
                cipher,
                acme,
                time,
                logs.CreateLogger<IngressCertificateRenewalLoop>()
            ),
            new EventSealer(store, seals, time, logs.CreateLogger<EventSealer>()),
        ];
    }

    public StateStore Store { get; }

    public NodeResourceUsageCache Usages { get; } = new();

    public IdGenerator Ids { get; }

    public EventIntegrityVerifier Events { get; }

    public TaskStatusInbox Inbox { get; }

    public NodeRecordUpdater Registration { get; }

    public NodeHeartbeatTracker Heartbeats { get; }

    public WorkerSessions Sessions { get; }

    /// <summary>Background work that only the leading manager does.</summary>
    public IReadOnlyList<LeaderLoop> LeaderLoops { get; }
}
