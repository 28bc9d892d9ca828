using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Runs all checks of one machine, in the order in which a person would look. Pure.</summary>
internal static class MachineChecks
{
    /// <param name="engine">The engine's address, as <c>unix:///PATH</c>.</param>
    public static IReadOnlyList<DoctorCheck> Of(MachineProbeResult machine, string engine, DateTimeOffset now) =>
    [
        .. DataFolderCheck.Of(machine.Folder, machine.IsRoot),
        EngineCheck.Of(engine, machine.Engine),
        CgroupCheck.Of(machine.Cgroups),
        .. KernelCheck.Of(machine.Kernel, machine.Engine is EngineConnectionResult.Available),
        .. machine.Ports.Select(PortCheck.Of),
        .. machine.Disks.Select(DiskSpaceCheck.Of),
        MemoryCheck.Of(machine.Memory),
        machine.Manager?.ClockDifference is { } difference ? ClockCheck.Of(difference, "manager") : ClockCheck.Of(machine.TimeService),
        MtuCheck.Of(machine.Links),
        .. ManagerCheck.Of(machine.Manager),
        .. WorkerCertificateCheck.Of(machine.Folder, now),
    ];
}
