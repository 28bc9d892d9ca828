using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Model.Events;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>Which paths of a stack's writable mounts are configuration or data, and which a deploy replaces. Pure.</summary>
internal sealed class FileRules
{
    /// <summary>A node records them in an extended attribute. On ext4, all attributes of a folder share 4 kB.</summary>
    private const int MaxReplacedBytes = 2_000;
    private const int MaxStoredAnswers = 1_000;

    private readonly StackSpec _stack;
    private readonly IReadOnlyList<FileAnswer> _given;
    private readonly Dictionary<string, string> _kinds = [];
    private readonly List<string> _writable;

    /// <param name="given">The answers of the request.</param>
    public FileRules(Snapshot state, StackSpec stack, IReadOnlyList<FileAnswer> given)
    {
        (_stack, _given) = (stack, given);
        Replaced =
        [
            .. given.Where(answer => answer.Kind == FileAnswer.Replace).Select(answer => answer.Path).Distinct(),
        ];
        Declared = [.. given.Where(answer => answer.Kind != FileAnswer.Replace)];
        foreach (var answer in ReadStored(state, stack.Name).Concat(Declared).Concat(stack.FileAnswers ?? []))
            _kinds[answer.Path] = answer.Kind;

        // A folder does not stop being data when its writer is removed.
        var services = state.GetRevisions(stack.Name).SelectMany(revision => revision.Services).Concat(stack.Services);
        _writable =
        [
            .. services
                .SelectMany(service => service.Container.Mounts)
                .Concat(stack.WholeFileMounts ?? [])
                .Where(mount => !mount.ReadOnly)
                .Select(mount => mount.ProjectPath)
                .OfType<string>()
                .Distinct(),
        ];
    }

    public List<string> Replaced { get; }

    /// <summary>The lasting answers of the request.</summary>
    public List<FileAnswer> Declared { get; }

    /// <summary>The paths that have a rule of their own.</summary>
    public IEnumerable<string> Paths => _kinds.Keys;

    /// <summary>Stores lasting answers, with an event for each that is new.</summary>
    public static void Store(ChangeContext context, string stack, IReadOnlyList<FileAnswer> declared)
    {
        var stored = ReadStored(context.Tx.State, stack);
        if (declared.Except(stored).ToList() is not [_, ..] added)
            return;
        context.Tx.Put(
            GetRecord(context.Tx.State, stack) with
            {
                Answers = [.. added.UnionBy(stored, answer => answer.Path)],
            }
        );
        context.RecordEvent(
            EventType.StackFilesDeclared,
            $"{context.Actor} declared in stack {stack}: {string.Join("; ", added.Select(answer => answer.Describe()))}.",
            stack
        );
    }

    /// <summary>Remembers the volumes that a deploy replaces with the project's files, so that a new stack does not mount them again.</summary>
    public static void StoreGivenUpVolumes(Transaction tx, StackSpec stack)
    {
        var mounts = stack.Services.SelectMany(service => service.Container.Mounts).ToList();
        var replaced = MountResolution
            .ListDeployed(tx.Base, stack.Name)
            .Select(use => use.Mount)
            .Where(old => old.IsProjectVolume())
            .Where(old =>
                mounts.Exists(mount => mount.Type == MountType.Project && mount.ProjectPath == old.ProjectPath)
            );

        var record = GetRecord(tx.State, stack.Name);
        var earlier = record.GivenUpVolumes ?? [];
        var volumes = earlier
            .Union(replaced.Select(old => old.Source!))
            .Where(volume => !mounts.Exists(mount => mount.Source == volume))
            .ToList();
        if (!volumes.SequenceEqual(earlier))
            tx.Put(record with { GivenUpVolumes = volumes });
    }

    /// <returns><c>config</c> or <c>data</c>, by the rule that is nearest to the path; null if there is none.</returns>
    public string? FindKind(string path) =>
        _kinds.Count == 0
            ? null
            : ProjectPath
                .GetSelfAndParents(path)
                .Select(folder => _kinds.GetValueOrDefault(folder))
                .FirstOrDefault(kind => kind is not null);

    /// <summary>Whether a container can or could write there.</summary>
    public bool IsWritable(string path) => _writable.Exists(folder => ProjectPath.Contains(folder, path));

    /// <summary>Whether the compose file leaves room for this answer.</summary>
    public bool Allows(FileAnswer answer) =>
        answer.Kind == FileAnswer.Replace || !(_stack.FileAnswers ?? []).Any(other => other.Path == answer.Path);

    public IEnumerable<string> FindProblems(List<ProjectMountGroup> groups)
    {
        foreach (
            var answer in _given.Where(answer => !groups.Exists(group => ProjectPath.Contains(group.Root, answer.Path)))
        )
            yield return $"{answer.ToOption()}: no service mounts this path. Write it relative to the project folder, as in the compose file.";
        foreach (
            var answer in Declared.Concat(_stack.FileAnswers ?? []).Where(answer => _kinds[answer.Path] != answer.Kind)
        )
            yield return $"{answer.Path} cannot be both configuration and data. Check the options, and x-gantry.files in the compose file.";
        if (
            Replaced.Sum(path => JsonEncodedText.Encode(path).Value.Length + 3) > MaxReplacedBytes
            || _kinds.Count > MaxStoredAnswers
        )
            yield return "The deploy names too many paths to replace or to declare. Name their folders instead.";
    }

    private static IReadOnlyList<FileAnswer> ReadStored(Snapshot state, string stack) =>
        GetRecord(state, stack).Answers;

    private static StoredFileAnswers GetRecord(Snapshot state, string stack) =>
        state.FindByName<StoredFileAnswers>(stack) ?? new(stack, []);
}
