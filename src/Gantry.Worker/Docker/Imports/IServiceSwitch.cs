using Gantry.Model.Importing;

namespace Gantry.Worker.Docker.Imports;

/// <summary>Stops and starts a service of another orchestrator, and keeps its definition. All methods are safe to repeat.</summary>
internal interface IServiceSwitch
{
    Task<bool> ExistsAsync(ImportedService service, CancellationToken ct);

    /// <summary>The service stays stopped when the engine restarts. Its containers may still be stopping on return.</summary>
    Task SuspendAsync(ImportedService service, CancellationToken ct);

    Task ResumeAsync(ImportedService service, CancellationToken ct);

    /// <summary>Whether all its containers run, and have passed their health checks.</summary>
    Task<bool> IsReadyAsync(ImportedService service, CancellationToken ct);
}
