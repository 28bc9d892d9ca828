using Gantry.Testing.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.EngineTests.Docker;

public sealed class DockerEngineResourcesContractTests(LocalEngine local) : EngineResourcesContract
{
    private protected override EngineScope Scope { get; } = local.NewScope();

    private protected override CreateContainerRequest Runs() => Scope.Shell("sleep 600");
}
