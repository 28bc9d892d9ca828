namespace Gantry.SimulatedTests.Faults;

/// <summary>One command or fault of a simulation. A step that does not apply, such as the crash of nothing, only waits.</summary>
/// <param name="Node">An index into the nodes, or <see cref="Latest"/>.</param>
/// <param name="Choice">Selects a stack, a second node, or a variant.</param>
/// <param name="Seconds">The time that passes after it.</param>
internal sealed record Step(StepKind Kind, int Node, int Choice, int Seconds)
{
    public const int Nodes = 4;

    /// <summary>Stands for the node on which a container has started last, so that faults hit work in progress.</summary>
    public const int Latest = Nodes;

    private const int StepsPerRun = 24;
    private static readonly int[] Pauses = [0, 1, 1, 2, 4, 10, 30];

    /// <summary>These need real file systems.</summary>
    public static StepKind[] DiskKinds { get; } = [StepKind.FillDisk, StepKind.CrashOnFullDisk];

    /// <summary>Most take minutes of virtual time, so only every fifth seed has these, and the stack with a host folder.</summary>
    public static StepKind[] OutageKinds { get; } = [StepKind.BootAlone, StepKind.LoseRegistry, .. DiskKinds];

    /// <summary>restic takes real time, so only every fourth seed has these.</summary>
    public static StepKind[] DataKinds { get; } = [StepKind.BackUp, StepKind.FailOver];

    /// <summary>Each run uses only some kinds of steps and prefers one stack, so that they meet more often (source: Groce et al., Swarm Testing).</summary>
    public static List<Step> Generate(int seed)
    {
        var (random, hasOutages) = (new Random(seed), seed % 5 == 1);
        StepKind[] kinds =
        [
            StepKind.Deploy,
            StepKind.Deploy,
            StepKind.Heal,
            StepKind.Heal,
            .. random.GetItems<StepKind>([.. Enum.GetValues<StepKind>().Except([.. DataKinds, .. OutageKinds])], 7),
            .. seed % 4 == 0 ? DataKinds : [],
            .. hasOutages ? random.GetItems(OutageKinds, 3) : [],
        ];
        var choices = hasOutages ? Workload.Stacks.Count : Workload.HostFolderStack;
        var preferred = random.Next(choices);
        return
        [
            .. random
                .GetItems(kinds, StepsPerRun)
                .Select(kind => new Step(
                    kind,
                    kind > StepKind.Heal && random.Next(2) == 0 ? Latest : random.Next(Nodes),
                    random.Next(2) == 0 ? preferred : random.Next(choices),
                    Pauses[random.Next(Pauses.Length)]
                )),
        ];
    }

    /// <summary>Reads what <see cref="ToString"/> has written, separated by commas.</summary>
    public static List<Step> ParseList(string text) =>
        [
            .. from step in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            let words = step.Split(' ')
            let numbers = Array.ConvertAll(words[1..], int.Parse)
            select new Step(Enum.Parse<StepKind>(words[0]), numbers[0], numbers[1], numbers[2]),
        ];

    public override string ToString() => $"{Kind} {Node} {Choice} {Seconds}";
}

/// <summary>The commands, and from <see cref="PowerOff"/> on the faults.</summary>
internal enum StepKind
{
    Deploy,
    DeployBroken,
    RollBack,
    Scale,
    Drain,
    Move,
    Promote,
    Demote,
    Remove,
    BackUp,
    FailOver,
    Heal,
    PowerOff,
    Kill,
    Terminate,
    Unplug,
    CutLink,
    StopEngine,
    BreakMesh,
    FillDisk,
    Crash,
    StopContainer,
    Blackout,
    BootAlone,
    SetBack,
    Restore,
    Clone,
    LoseRegistry,
    CrashOnFullDisk,
}
