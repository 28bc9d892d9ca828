using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Runs all checks of one machine, in the order in which a person would look. Pure.</summary>
internal static class MachineChecks
{
    /// <param name="engine">The engine's address, as <c>unix:///PATH</c>.</param>
    public static IReadOnlyList<DoctorCheck> Evaluate(MachineProbeResult machine, string engine, DateTimeOffset now) =>
        [
            .. DataFolderCheck.Evaluate(machine.Folder, machine.IsRoot),
            EngineCheck.Evaluate(engine, machine.Engine),
            .. OpenFilesCheck.Evaluate(machine.Engine),
            CgroupCheck.Evaluate(machine.Cgroups),
            .. KernelCheck.Evaluate(machine.Kernel, machine.Engine is EngineConnectionResult.Available),
            .. machine.Ports.Select(PortCheck.Evaluate),
            .. IngressCheck.Evaluate(machine.Proxies),
            .. machine.Disks.Select(DiskSpaceCheck.Evaluate),
            MemoryCheck.Evaluate(machine.Memory),
            machine.Manager?.ClockDifference is { } difference
                ? ClockCheck.Evaluate(difference, "manager")
                : ClockCheck.Evaluate(machine.TimeService),
            MtuCheck.Evaluate(machine.Links),
            .. ManagerCheck.Evaluate(machine.Manager),
            .. WorkerCertificateCheck.Evaluate(machine.Folder, now),
        ];
}
