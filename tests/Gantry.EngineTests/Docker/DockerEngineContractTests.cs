using Gantry.Testing.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.EngineTests.Docker;

public sealed class DockerEngineContractTests(LocalEngine local) : EngineContract
{
    private protected override EngineScope Scope { get; } = local.NewScope();

    private protected override CreateContainerRequest Runs() => Scope.Shell("sleep 600");

    private protected override CreateContainerRequest Exits(int code) => Scope.Shell($"exit {code}");

    private protected override CreateContainerRequest FailsToStart() =>
        Scope.Shell("") with
        {
            Cmd = ["/no/such/program"],
        };

    private protected override CreateContainerRequest IgnoresItsStopSignal() =>
        Scope.Shell("trap '' TERM; while true; do sleep 1; done") with
        {
            StopSignal = "SIGTERM",
        };

    private protected override CreateContainerRequest BecomesHealthy() =>
        Runs() with
        {
            Healthcheck = new HealthcheckConfig { Test = ["CMD", "true"], Interval = 1_000_000_000 },
        };

    private protected override CreateContainerRequest Writes() => Scope.Shell("echo one; echo two; echo three");

    private protected override CreateExecRequest Command() => new(["sh", "-c", "echo hi; exit 5"]);
}
