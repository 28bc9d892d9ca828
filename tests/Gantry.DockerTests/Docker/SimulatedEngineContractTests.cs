using Gantry.DockerTests.Testing;
using Gantry.Tests.Worker.Docker.Simulated;
using Gantry.Worker.Docker.Wire;

namespace Gantry.DockerTests.Docker;

public sealed class SimulatedEngineContractTests : EngineContract
{
    private protected override EngineScope Scope { get; } = new(MakeEngine(), "gt-simulated");

    private protected override CreateContainerRequest Runs() => Of("sim:runs");

    private protected override CreateContainerRequest Exits(int code) => Of($"sim:exit-{code}");

    private protected override CreateContainerRequest FailsToStart() => Of("sim:fails-to-start");

    private protected override CreateContainerRequest IgnoresItsStopSignal() => Of("sim:stops-after-1m");

    private protected override CreateContainerRequest BecomesHealthy() => Of("sim:healthy-after-100ms");

    private protected override CreateContainerRequest Writes() => Of("writes:v1");

    private protected override CreateExecRequest Command() => new(["hi"]);

    internal static SimulatedEngine MakeEngine()
    {
        var engine = new SimulatedEngine(TimeProvider.System, "contract");
        engine.AddLocalImage("sim:runs", new SimulatedImage { Exec = _ => new SimulatedCommandResult(ExitCode: 5, "hi\n") });
        engine.AddLocalImage("writes:v1", new SimulatedImage { RunsFor = TimeSpan.Zero, Output = ["one", "two", "three"] });
        foreach (var image in (string[])["sim:exit-3", "sim:fails-to-start", "sim:stops-after-1m", "sim:healthy-after-100ms"])
            engine.AddLocalImage(image);
        return engine;
    }

    private CreateContainerRequest Of(string image) => new() { Image = image, Labels = Scope.Labels };
}
