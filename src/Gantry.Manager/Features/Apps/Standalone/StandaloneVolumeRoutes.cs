using System.Text.RegularExpressions;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>The API route that creates a volume.</summary>
internal sealed partial class StandaloneVolumeRoutes(StateStore store, TimeProvider time, IdGenerator ids) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapMutation(
            VolumeApi.Create,
            new RouteMetadata(
                AccessLevel.Operate,
                "Creates a volume that belongs to no stack. Its data is on the node of the first task that mounts it."
            )
            {
                NeedsCurrentState = true,
            },
            async request =>
            {
                request.RejectPrecondition("A new volume");
                var spec = ToSpec(request.ReadBody());
                request.Announce(
                    ChangeReview.Harmless(
                        $"Volume {spec.Name} is created. It belongs to no stack, and is empty until a service mounts it."
                    )
                );
                return await store.UpdateAsync(
                    tx => Create(new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids), spec),
                    request.IsDryRun,
                    request.Aborted
                );
            }
        );

    private static VolumeItem Create(ChangeContext change, VolumeSpec spec)
    {
        var state = change.Tx.State;
        if (VolumeItemMapper.IsNameTaken(state, spec.Name))
            throw ApiProblemFactory.CreateConflict(
                $"Volume '{spec.Name}' already exists, in the cluster or on a node. Mount it as it is, or choose another name."
            );
        change.Tx.Put(new Volume(Stack: null, spec, []) { IsStandalone = true });
        change.RecordEvent(StandaloneEventType.VolumeCreated, $"{change.Actor} created volume {spec.Name}.");
        return VolumeItemMapper.Find(change.Tx.State, spec.Name)!;
    }

    private static VolumeSpec ToSpec(CreateVolumeRequest request) =>
        NameRegex().IsMatch(request.Name) && request.Driver.Length > 0
            ? new VolumeSpec(request.Name)
            {
                Driver = request.Driver,
                Options = request.Options ?? new Dictionary<string, string>(),
                Labels = request.Labels ?? new Dictionary<string, string>(),
            }
            : throw ApiProblemFactory.CreateRefused(
                $"Cannot create volume '{request.Name}'. It needs a driver, and a name of 2 to 63 letters, digits, '_', '-' and '.' that starts with a letter or digit."
            );

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9_.-]{1,62}\z")]
    private static partial Regex NameRegex();
}
