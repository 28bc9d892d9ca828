using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Queries;

/// <summary>Stores services, and creates a new revision when their containers would change.</summary>
internal static class ServiceRevisionExtensions
{
    /// <summary>Stacks for previews come and go under new names, so a node keeps only the newest entries.</summary>
    private const int MaxFoldersPerNode = 100;

    extension(Transaction tx)
    {
        /// <summary>
        /// Stores the service. Creates a new revision only if its containers would differ from those of every stored
        /// revision: going back to an earlier spec reuses its revision and the tasks that still run it.
        /// </summary>
        public Service PutRevised(Service service, DateTimeOffset now)
        {
            var container = service.Container;
            var hash = CanonicalJson.ComputeHash(container);
            var revisions = tx.State.GetRevisions(service.Id).ToList();
            if (revisions.LastOrDefault(r => r.Hash == hash) is { } known)
            {
                tx.Put(known with { FileSpec = service.FileSpec, PreviousFileSpec = FindPreviousSpec(known, service) });
                service = service with { Revision = known.Number };
            }
            else
            {
                service = service with { Revision = revisions.Count == 0 ? 1 : revisions[^1].Number + 1 };
                tx.Put(
                    new ServiceRevision(service.Id, service.Revision, hash, container, now)
                    {
                        FileSpec = service.FileSpec,
                    }
                );
            }

            if (!service.IsSkipped)
                service = service with { SkippedRevision = null };
            var stored = tx.State.Find(service.Id);
            var pinning = FindPinningPaths(stored, service);
            service = service with
            {
                PinningPaths = pinning,
                PinsReplicas = pinning is not null && stored?.WouldPinReplicas() is not false,
                RouteChange = FindRouteChange(stored, service, now),
                MayOverlapOnVolume =
                    service.AsksForOverlapOnVolume()
                    && (service.MayOverlapOnVolume || stored?.AsksForOverlapOnVolume() is not true),
            };
            tx.Put(service);
            return service;
        }

        /// <summary>Removes the service with its runs and revisions, unless it still has a task.</summary>
        public void RemoveWhenEmpty(Service service)
        {
            if (tx.State.GetTasks(service.Id).Any())
                return;
            foreach (var run in tx.State.GetRuns(service.Id).ToList())
                tx.Remove(run);
            foreach (var revision in tx.State.GetRevisions(service.Id).ToList())
                tx.Remove(revision);
            RetainHostFolders(tx, service);
            tx.Remove(service.Id);
        }
    }

    /// <summary>Lets a node remember the folders of a service's slots when the service is deleted.</summary>
    private static void RetainHostFolders(Transaction tx, Service service)
    {
        var slots = Math.Max(service.FileSpec.Replicas, 1);
        foreach (
            var folder in (service.HostFolders ?? []).Where(folder => folder.Slot <= slots && folder.LeftAt is null)
        )
        {
            if (tx.State.Find(folder.Node) is not { } node)
                continue;
            var earlier = (node.RetainedFolders ?? []).TakeLast(MaxFoldersPerNode - 1);
            tx.Put(node with { RetainedFolders = [.. earlier, new(service.Stack, service.Name, folder)] });
        }
    }

    // The owner of a service that an earlier version deployed may rely on its failover, so only new mounts pin it.
    private static IReadOnlyList<string>? FindPinningPaths(Service? before, Service next)
    {
        var known = before is null ? [] : HostPaths.GetUnshared(before.Spec);
        var added = HostPaths.GetUnshared(next.Spec).Except(known).ToList();
        return added.Count == 0 ? before?.PinningPaths : [.. added.Union(before?.PinningPaths ?? [])];
    }

    // If a change interrupts another, the routes from before both keep serving.
    private static RouteChange? FindRouteChange(Service? before, Service next, DateTimeOffset now)
    {
        var routes = before?.FileSpec.Ingress ?? [];
        if (ListTargets(routes).SetEquals(ListTargets(next.FileSpec.Ingress)))
            return before?.RouteChange;
        return new RouteChange(now) { Previous = before?.RouteChange?.Previous ?? routes };
    }

    private static HashSet<(string Claim, int Port)> ListTargets(IEnumerable<IngressRoute> routes) =>
        [.. from route in routes where route.NeedsTasks() from claim in route.Claims select (claim, route.Port)];

    // A rollback keeps the number of replicas, so scaling is no update that it could undo.
    private static ServiceSpec? FindPreviousSpec(ServiceRevision known, Service next)
    {
        if (known.Number != next.Revision || known.FileSpec is not { } before)
            return null;
        var comparable = before with
        {
            Container = next.FileSpec.Container,
            Replicas = next.FileSpec.Replicas,
            ImageByName = next.FileSpec.ImageByName,
        };
        return CanonicalJson.ComputeHash(comparable) == CanonicalJson.ComputeHash(next.FileSpec)
            ? known.PreviousFileSpec
            : comparable;
    }
}
