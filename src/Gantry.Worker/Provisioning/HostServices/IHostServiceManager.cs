namespace Gantry.Worker.Provisioning.HostServices;

/// <summary>
/// Runs a <see cref="HostServiceSpec"/>. None starts at boot by itself: the worker starts it, because it needs the mesh.
/// </summary>
internal interface IHostServiceManager
{
    Task<bool> IsRunningAsync(string name, CancellationToken ct);

    /// <summary>Starts a service that does not run.</summary>
    Task StartAsync(HostServiceSpec service, CancellationToken ct);

    /// <summary>Sends SIGHUP to its main process.</summary>
    Task ReloadAsync(string name, CancellationToken ct);

    /// <summary>Returns when it has ended. Does nothing if it does not run.</summary>
    Task StopAsync(string name, CancellationToken ct);

    /// <summary>Returns the end of its output as one line, for messages.</summary>
    Task<string> ReadLastOutputAsync(string name, CancellationToken ct);
}
