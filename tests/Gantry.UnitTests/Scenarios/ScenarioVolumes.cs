using Gantry.Manager.Changes;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;
using Gantry.Worker.Volumes;

namespace Gantry.UnitTests.Scenarios;

/// <summary>
/// The volumes on the nodes of a scenario, kept by the rules of real workers, and the scenario's <c>volume</c>
/// commands. The image <c>declares</c> has a <c>VOLUME /data</c>.
/// </summary>
internal sealed class ScenarioVolumes(
    StateStore store,
    IdGenerator ids,
    Func<DateTimeOffset> getNow,
    IReadOnlySet<string> silent
)
{
    /// <summary>The marker of each volume, by node name and volume name; null if it has none.</summary>
    private readonly Dictionary<(string Node, string Volume), VolumeCopy?> _markers = [];

    /// <summary>Every reachable node creates and marks its volumes, and reports them.</summary>
    public async Task StepAsync(CancellationToken ct)
    {
        if (
            _markers.Count == 0
            && !store.Current.Volumes.Any()
            && !store.Current.Services.Any(s => s.Container.Image == "declares")
        )
            return;
        foreach (var node in store.Current.Nodes.Where(n => !silent.Contains(n.Name)).ToList())
        {
            var assigned = store
                .Current.Volumes.Where(v => v.Nodes.Contains(node.Id))
                .ToDictionary(v => v.Name, v => v.GetNodeSpec(node.Id));
            CreateVolumes(node, assigned);
            List<string> names =
            [
                .. _markers.Keys.Where(k => k.Node == node.Name).Select(k => k.Volume).Order(StringComparer.Ordinal),
            ];
            List<VolumeCopy> copies =
            [
                .. names
                    .Select(name => Mark(node, assigned.GetValueOrDefault(name) ?? new VolumeSpec(name)))
                    .OfType<VolumeCopy>(),
                .. assigned
                    .Values.ExceptBy(names, v => v.Name)
                    .Select(VolumeCopyRules.DescribeMissing)
                    .OfType<VolumeCopy>(),
            ];
            if (!node.GetVolumeNames().SequenceEqual(names) || !JsonWithoutDefaults.AreEqual(node.VolumeCopies, copies))
                await store.UpdateAsync(
                    tx =>
                        tx.Put(
                            tx.State.Find(node.Id)! with
                            {
                                MadeVolumes = names.ConvertAll(n => new VolumeSpec(n)),
                                VolumeCopies = copies,
                            }
                        ),
                    ct
                );
        }
    }

    /// <returns>What the command shows: a list, or why it was refused.</returns>
    public async Task<string> RunAsync(string[] words, CancellationToken ct)
    {
        switch (words)
        {
            case ["ls"]:
                return string.Concat(
                    VolumeItemMapper
                        .GetAll(store.Current)
                        .Select(v =>
                            $"{v.Name}: {string.Join(", ", v.Nodes.Concat(v.StaleNodes.Select(n => $"{n} (stale)")))}{(v.Problem is null ? "" : " (unusable)")}\n"
                        )
                );
            case ["drain-plan", var node]:
                var plan = DrainPlanBuilder.Build(store.Current, GetNode(node), getNow());
                return string.Concat(
                    plan.Volumes.Select(v => v.Describe()).Concat(plan.Tasks).Select(line => $"{line}\n")
                );
            case ["create" or "delete" or "newer", var volume, var node]:
                Tamper(words[0], volume, node);
                return "";
            default:
                var rejection = await store.UpdateAsync(
                    tx => Change(new ChangeContext(tx, new Actor("ana"), getNow(), ids), words),
                    ct
                );
                return rejection is null ? "" : $"{rejection}\n";
        }
    }

    // Simulates a change to a volume made with docker, or by a later generation of the manager.
    private void Tamper(string action, string volume, string node)
    {
        _markers.Remove((node, volume));
        if (action != "delete")
            _markers[(node, volume)] = action == "newer" ? new VolumeCopy(volume, 9, VolumeCopyState.Current) : null;
    }

    private string? Change(ChangeContext context, string[] words) =>
        words switch
        {
            ["use", var volume, var node] => VolumeHomeOperations.Use(context, volume, GetNode(node), from: null),
            ["reset", var volume] => VolumeHomeOperations.Reset(context, volume, node: null),
            ["move", var volume, var to, .. var from] => VolumeHomeOperations.Move(
                context,
                volume,
                from.Select(GetNode).FirstOrDefault(),
                GetNode(to)
            ),
            ["cancel", var volume] => VolumeHomeOperations.CancelMove(context, volume),
            [("copied" or "verified") and var step, var volume] => Advance(
                context,
                step,
                context.Tx.State.FindVolume(volume)!.Move!
            ),
            _ => throw new InvalidOperationException($"No such scenario command: volume {string.Join(' ', words)}"),
        };

    private string? Advance(ChangeContext context, string step, VolumeMove move)
    {
        if (step == "copied")
            return VolumeMoveTransitions.Update(context.Tx, move.Id, m => m with { Phase = VolumeMovePhase.Stopping })
                ? null
                : "The move has ended.";
        foreach (var volume in context.Tx.State.FindMoving(move.Id))
            _markers[(context.Tx.State.GetNodeName(move.To), volume.Name)] = new VolumeCopy(
                volume.Name,
                0,
                VolumeCopyState.Stale
            );
        VolumeMoveTransitions.Complete(context.Tx, move.Id, [], context.Now);
        return null;
    }

    private void CreateVolumes(Node node, Dictionary<string, VolumeSpec> assigned)
    {
        foreach (
            var task in store
                .Current.GetTasksOnNode(node.Id)
                .Where(t => t.HoldsResources)
                .Select(t => AssignedTaskMapper.CreateTask(store.Current, t))
                .OfType<AssignedTask>()
        )
        {
            var anonymous = task.Image == "declares" ? AnonymousVolume.GetPaths(task.Container, ["/data"]) : [];
            var names = task
                .Container.GetVolumeNames()
                .Concat(
                    anonymous.Select(path =>
                        VolumeNameTemplate.Expand(
                            AnonymousVolume.GetNameTemplate($"{task.Stack}_{task.Service}", path),
                            task.Slot,
                            node.Id
                        )
                    )
                );
            foreach (
                var name in names.Where(n =>
                    assigned.GetValueOrDefault(n) is not { } spec
                    || (spec is { IsLocal: true, StaleUpTo: null } && VolumeCopyRules.DescribeMissing(spec) is null)
                )
            )
                _markers.TryAdd((node.Name, name), null);
        }
    }

    private VolumeCopy? Mark(Node node, VolumeSpec assigned)
    {
        var marker = _markers[(node.Name, assigned.Name)] = VolumeCopyRules.GetNextMarker(
            assigned,
            _markers[(node.Name, assigned.Name)]
        );
        var copy = VolumeCopyRules.Describe(assigned, marker);
        return assigned.Name.Split('.') is [var service, _, _]
            ? (copy ?? new VolumeCopy(assigned.Name, 0, VolumeCopyState.Current)) with
            {
                Service = service,
                Path = "/data",
            }
            : copy;
    }

    private Node GetNode(string name) =>
        store.Current.FindNode(name) ?? throw new InvalidOperationException($"No node {name}.");
}
