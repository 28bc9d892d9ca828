using Gantry.Model.NodeOperations;

namespace Gantry.Worker.Provisioning.HostServices;

/// <summary>Reboots the machine, at most once for each operation.</summary>
internal static class NodeRebooter
{
    /// <summary>Returns the ID that the kernel has generated for this boot.</summary>
    public static string ReadBootId() => File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();

    /// <exception cref="NodeOperationException">Nothing would start the worker after a reboot.</exception>
    public static async Task<string> PrepareAsync(CancellationToken ct)
    {
        if (!HostProgram.HasSystemd)
            throw new NodeOperationException(
                "Gantry reboots only machines on which it runs under systemd. Use 'gantry node drain', reboot the machine, then 'gantry node uncordon'."
            );

        var units = await HostProgram.TryRunAsync(
            HostProgram.CreateStartInfo("systemctl", ["list-unit-files", "--state=enabled", "--no-legend", "gantry*"]),
            ct
        );
        return units.Output.Trim().Length > 0
            ? ReadBootId()
            : throw new NodeOperationException(
                "Gantry would not start after a reboot. Enable its unit with 'systemctl enable' on the node."
            );
    }

    /// <summary>Returns only if the machine has booted since <paramref name="bootId"/>.</summary>
    public static async Task RebootAsync(string bootId, CancellationToken ct)
    {
        if (ReadBootId() != bootId)
            return;

        await HostProgram.RunAsync(["systemctl", "reboot"], ct);
        await new TaskCompletionSource().Task.WaitAsync(ct);
    }
}
