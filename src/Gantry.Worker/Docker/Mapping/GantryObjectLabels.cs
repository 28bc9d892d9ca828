using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.Wire;

namespace Gantry.Worker.Docker.Mapping;

/// <summary>
/// The labels by which Gantry finds its own objects after a restart, and labels that existing dashboards read.
/// </summary>
/// <remarks>
/// Of compose's own labels we set only the project. Compose 2.x manages every container with a <c>config-hash</c>, and
/// 1.x every one whose <c>service</c> is in its file. So <c>docker-compose down</c> in our folder would remove our
/// containers.
/// </remarks>
internal static class GantryObjectLabels
{
    public const string Cluster = "dev.gantry.cluster";
    public const string Stack = Model.Stacks.Stack.EngineLabel;
    public const string Task = "dev.gantry.task";
    public const string Service = "dev.gantry.service";
    public const string Slot = "dev.gantry.slot";

    /// <summary>
    /// The id of the task that an init container belongs to. It has this label instead of <see cref="Task"/>.
    /// </summary>
    public const string InitForTask = "dev.gantry.init-for-task";

    /// <summary>The <see cref="FollowedRevision"/> at the creation of a container. See decision 0057.</summary>
    private const string StoreRevision = "dev.gantry.store-revision";

    /// <summary>The <see cref="LogOwner"/>, for a container that is removed after its task's record.</summary>
    private const string Owner = "dev.gantry.log-owner";

    private const string StackNamespace = "com.docker.stack.namespace";

    public static Dictionary<string, string> Build(
        string clusterId,
        AssignedTask task,
        FollowedRevision? followed = null
    )
    {
        var labels = new Dictionary<string, string>();
        foreach (var (name, value) in task.Container.Labels)
            labels[name] = value;

        labels[Cluster] = clusterId;
        labels[Stack] = task.Stack;
        labels[Service] = task.Service;
        labels[Task] = task.Id.ToString();
        labels[Slot] = $"{task.Slot}";
        labels["dev.gantry.revision"] = $"{task.Revision}";
        labels["dev.gantry.spec-hash"] = task.SpecHash;
        labels["com.docker.compose.project"] = task.Stack;
        labels[StackNamespace] = task.Stack;
        labels["com.docker.swarm.service.name"] = $"{task.Stack}_{task.Service}";
        if (followed is not null)
            labels[StoreRevision] = $"{followed.Node} {followed.Epoch} {followed.Number}";
        return AddLogOwner(labels, task);
    }

    public static Dictionary<string, string> CreateForInitContainer(string clusterId, AssignedTask task) =>
        AddLogOwner(
            new()
            {
                [Cluster] = clusterId,
                [Stack] = task.Stack,
                [InitForTask] = $"{task.Id}",
            },
            task
        );

    public static Dictionary<string, string> Build(
        string clusterId,
        string? stack,
        IReadOnlyDictionary<string, string> fromFile
    )
    {
        var labels = new Dictionary<string, string>(fromFile) { [Cluster] = clusterId };
        if (stack is not null)
        {
            labels[Stack] = stack;
            labels[StackNamespace] = stack;
        }

        return labels;
    }

    /// <summary>
    /// Returns the labels of a network or volume without those that
    /// <see cref="Build(string, string?, IReadOnlyDictionary{string, string})"/> adds.
    /// </summary>
    /// <param name="desired">The labels in the compose file. If it sets one of ours, ours overrides it, which is not
    /// reported as a difference.</param>
    public static Dictionary<string, string> FromFile(
        IReadOnlyDictionary<string, string> created,
        IReadOnlyDictionary<string, string> desired
    )
    {
        var labels = created.Where(l => !IsOwn(l.Key) || l.Key == VolumeStandby.Label).ToDictionary();
        foreach (var (name, value) in desired.Where(l => IsOwn(l.Key)))
            labels[name] = value;
        return labels;

        static bool IsOwn(string name) =>
            name.StartsWith("dev.gantry.", StringComparison.Ordinal) || name == StackNamespace;
    }

    /// <summary>
    /// Null for a container that another node or an earlier version has created, and for an init container, whose image
    /// could set the label.
    /// </summary>
    public static FollowedRevision? FindRevision(IReadOnlyDictionary<string, string> labels, NodeId node) =>
        labels.GetValueOrDefault(StoreRevision)?.Split(' ') is [var creator, var epochText, var numberText]
        && !labels.ContainsKey(InitForTask)
        && creator == $"{node}"
        && long.TryParse(epochText, out var epoch)
        && long.TryParse(numberText, out var number)
            ? new FollowedRevision(node, epoch, number)
            : null;

    /// <summary>Null for a container without a valid task id.</summary>
    public static TaskId? FindTaskId(IReadOnlyDictionary<string, string> labels, string label = Task) =>
        labels.TryGetValue(label, out var text) && RandomId.TryParse(text, out var id) ? new TaskId(id) : null;

    /// <summary>Null for a container that an earlier version has created.</summary>
    public static LogOwner? FindLogOwner(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(Owner) is { } text
        && LogOwner.Parse(text) is { } owner
        && owner.Stack == labels.GetValueOrDefault(Stack)
            ? owner
            : null;

    private static Dictionary<string, string> AddLogOwner(Dictionary<string, string> labels, AssignedTask task)
    {
        if (LogOwner.FromTask(task) is { } owner)
            labels[Owner] = owner.Format();
        return labels;
    }
}
