namespace Gantry.Worker.Provisioning.HostServices;

/// <summary>Runs each service as a transient unit, outside the sandbox of the worker's own unit. It writes no file.</summary>
internal sealed class SystemdServiceManager : IHostServiceManager
{
    public async Task<bool> IsRunningAsync(string name, CancellationToken ct) =>
        (
            await HostProgram.TryRunAsync(HostProgram.CreateStartInfo("systemctl", ["is-active", "--quiet", name]), ct)
        ).IsOk;

    public Task StartAsync(HostServiceSpec service, CancellationToken ct) =>
        HostProgram.RunAsync(
            [
                "systemd-run",
                "--collect",
                $"--unit={service.Name}",
                .. service.UnitProperties.Select(property => $"--property={property}"),
                "--",
                .. service.Command,
            ],
            ct
        );

    // The long option was renamed in systemd 252, which still accepts this spelling.
    public Task ReloadAsync(string name, CancellationToken ct) =>
        HostProgram.RunAsync(["systemctl", "kill", "--kill-who=main", "--signal=HUP", name], ct);

    public async Task StopAsync(string name, CancellationToken ct)
    {
        if (await IsRunningAsync(name, ct))
            await HostProgram.RunAsync(["systemctl", "stop", name], ct);
    }

    public async Task<string> ReadLastOutputAsync(string name, CancellationToken ct) =>
        HostProgram.Shorten(
            await HostProgram.RunAsync(["journalctl", "--unit", name, "--lines=5", "--output=cat"], ct)
        );
}
