using Gantry.Testing.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.EngineTests.Docker;

public sealed class SimulatedEngineResourcesContractTests : EngineResourcesContract
{
    private protected override EngineScope Scope { get; } =
        new(SimulatedEngineContractTests.MakeEngine(), "gt-simulated");

    private protected override CreateContainerRequest Runs() => new() { Image = "sim:runs", Labels = Scope.Labels };
}
