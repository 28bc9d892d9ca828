using Gantry.Model.Tasks;
using Gantry.Wire;

namespace Gantry.Worker.StateFiles;

/// <summary>A task that this node runs, with what a later worker process needs to restart it.</summary>
/// <param name="Addresses">The engine forgets them when the container exits.</param>
/// <param name="Stop">Null unless the worker is stopping the container in order to restart it.</param>
internal sealed record SavedTask(
    AssignedTask Task,
    IReadOnlyList<TaskAddress> Addresses,
    LocalRestartHistory? History = null,
    RestartStop? Stop = null
);

/// <summary>Why a worker stops a container that it wants to restart.</summary>
/// <param name="IsFailure">Whether the restart uses up an attempt.</param>
internal sealed record RestartStop(string Reason, bool IsFailure);
