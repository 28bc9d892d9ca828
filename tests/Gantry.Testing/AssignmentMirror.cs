using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Wire;

namespace Gantry.Testing;

/// <summary>Adds up the messages of one session, as a worker does.</summary>
internal sealed class AssignmentMirror
{
    private readonly AssignmentCodec _codec = new();
    private readonly Dictionary<TaskId, AssignedTask> _tasks = [];
    private Assignments _all = new(Term: 0, Version: 0, IsFull: true, [], []);

    public void Follow(Assignments message)
    {
        var update = _codec.Decode(JsonWithoutDefaults.Read<Assignments>(JsonWithoutDefaults.WriteBytes(message)));
        foreach (var id in update.Gone)
            _tasks.Remove(id);
        foreach (var task in update.Tasks)
            _tasks[task.Id] = task;

        var networks = update.Networks?.Select(network =>
            network.ApplyTo(_all.Networks?.FirstOrDefault(known => known.Spec.Name == network.Spec.Name))
        );
        _all = Merge(update) with { Networks = networks?.ToList() ?? _all.Networks };
    }

    private Assignments Merge(Assignments update) =>
        _all with
        {
            Routes = update.Routes ?? _all.Routes,
            Ingress = update.Ingress ?? _all.Ingress,
            Volumes = update.Volumes ?? _all.Volumes,
            VolumesToRemove = update.VolumesToRemove ?? _all.VolumesToRemove,
            Mesh = update.Mesh ?? _all.Mesh,
            ImagesToKeep = update.ImagesToKeep ?? _all.ImagesToKeep,
            SpareImages = update.SpareImages ?? _all.SpareImages,
            Managers = update.Managers ?? _all.Managers,
            SecretsOnDisk = update.SecretsOnDisk ?? _all.SecretsOnDisk,
        };

    /// <summary>Returns the result as JSON, without what a worker knows from its own reports, and with sets in order.</summary>
    public string Format()
    {
        var tasks = _tasks.Values.Select(task => task with { Observed = TaskState.Assigned, LocalRestarts = null });
        var networks = _all.Networks?.Select(network => network with { Parts = [.. network.Parts.Order()] });
        return JsonWithoutDefaults.Write(
            _all with
            {
                Tasks = [.. tasks.OrderBy(task => task.Id)],
                Networks = networks?.ToList(),
            }
        );
    }
}
