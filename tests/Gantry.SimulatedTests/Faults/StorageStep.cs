namespace Gantry.SimulatedTests.Faults;

/// <summary>What the owner of one database does to its compose file. Written as <c>Switch Folder</c>.</summary>
/// <param name="Storage">Counts only for the actions that change the storage.</param>
internal sealed record StorageStep(StorageAction Action, Storage Storage)
{
    private const int StepsPerRun = 10;

    /// <summary>The first step chooses the storage to begin with.</summary>
    public static List<StorageStep> Generate(int seed)
    {
        var random = new Random(seed);
        StorageAction[] actions = [StorageAction.Switch, StorageAction.Switch, .. Enum.GetValues<StorageAction>()];
        return
        [
            .. random
                .GetItems(actions, StepsPerRun)
                .Prepend(StorageAction.Switch)
                .Select(action => new StorageStep(action, random.GetItems(Enum.GetValues<Storage>(), 1)[0])),
        ];
    }

    public static List<StorageStep> ParseList(string text) =>
        [
            .. text.Split(", ")
                .Select(step => step.Split(' '))
                .Select(words => new StorageStep(
                    Enum.Parse<StorageAction>(words[0]),
                    words.Length > 1 ? Enum.Parse<Storage>(words[1]) : default
                )),
        ];

    public override string ToString() => Action <= StorageAction.Force ? $"{Action} {Storage}" : $"{Action}";
}

internal enum StorageAction
{
    /// <summary>Mounts other storage, and follows the advice of a refusal.</summary>
    Switch,

    /// <summary>Like <see cref="Switch"/>, after the stack was removed.</summary>
    RemoveAndSwitch,

    /// <summary>Mounts other storage, and accepts each danger.</summary>
    Force,

    /// <summary>Writes the same mount in another way, and changes a variable.</summary>
    Respell,
    RestartStartFirst,
    Upgrade,

    /// <summary>The new image converts the data, and never becomes healthy.</summary>
    FailUpgrade,
    RenameProject,
    Recreate,
    RecreateWithoutVolumes,

    /// <summary>Deletes rows, restores them from a backup, and loses the node at once.</summary>
    RestoreAndFailOver,
}

internal enum Storage
{
    Volume,
    OtherVolume,

    /// <summary>The volume that the image declares.</summary>
    Unnamed,
    Folder,
    OtherFolder,

    /// <summary>A volume whose <c>device</c> is <see cref="Folder"/>.</summary>
    Bound,
    Project,
}
