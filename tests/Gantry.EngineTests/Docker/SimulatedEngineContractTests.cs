using Gantry.Testing.Docker;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker.Wire;

namespace Gantry.EngineTests.Docker;

public sealed class SimulatedEngineContractTests : EngineContract
{
    private protected override EngineScope Scope { get; } = new(MakeEngine(), "gt-simulated");

    private protected override CreateContainerRequest Runs() => CreateRequest("sim:runs");

    private protected override CreateContainerRequest Exits(int code) => CreateRequest($"sim:exit-{code}");

    private protected override CreateContainerRequest FailsToStart() => CreateRequest("sim:fails-to-start");

    private protected override CreateContainerRequest IgnoresItsStopSignal() => CreateRequest("sim:stops-after-1m");

    private protected override CreateContainerRequest BecomesHealthy() => CreateRequest("sim:healthy-after-100ms");

    private protected override CreateContainerRequest Writes() => CreateRequest("writes:v1");

    private protected override CreateExecRequest Command() => new(["hi"]);

    internal static SimulatedEngine MakeEngine()
    {
        var engine = new SimulatedEngine(TimeProvider.System, "contract");
        engine.AddLocalImage(
            "sim:runs",
            new SimulatedImage { Exec = _ => new SimulatedCommandResult(ExitCode: 5, "hi\n") }
        );
        engine.AddLocalImage(
            "writes:v1",
            new SimulatedImage { RunsFor = TimeSpan.Zero, Output = ["one", "two", "three"] }
        );
        foreach (
            var image in (string[])["sim:exit-3", "sim:fails-to-start", "sim:stops-after-1m", "sim:healthy-after-100ms"]
        )
            engine.AddLocalImage(image);
        return engine;
    }

    private CreateContainerRequest CreateRequest(string image) => new() { Image = image, Labels = Scope.Labels };
}
