using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Keys for CPU, memory and kernel limits of a container.</summary>
internal static class KernelTuningMapper
{
    public static long ReadNumber(YamlValue value, PassThroughKey.Number key)
    {
        if (
            key.IsMicroseconds
            && value.Node is YamlNode.Scalar scalar
            && !NumberParser.TryInteger(scalar.Text, out _)
            && DurationParser.Parse(scalar.Text) is { } duration
        )
            return duration.Ticks / TimeSpan.TicksPerMicrosecond;
        return (key.Max is { } max ? value.ReadIntInRange(key.Min, max) : value.ReadLong(key.Min)) ?? 0;
    }

    /// <summary>Parses a size, or -1 for no limit.</summary>
    public static long SwapBytes(YamlValue value) =>
        value.Node is YamlNode.Scalar { Text: "-1" } ? -1 : value.ReadByteSize() ?? 0;

    public static int? ReadSwappiness(YamlValue value) => value.ReadIntInRange(0, 100);

    /// <summary>Rejects values that the engine would reject later, when it creates the container.</summary>
    public static void Check(ServiceDeclaration service, ComputeResources limits)
    {
        var (path, cpu, memory) = (service.Value.Path, service.Container.Cpu, service.Container.Memory);
        if (limits.CpuNanos > 0 && cpu is { PeriodMicros: not 0 } or { QuotaMicros: not 0 })
            service.Value.ReportError(
                "conflict",
                $"{path} limits the CPU both with cpus and with cpu_quota or cpu_period.",
                "Keep one of them."
            );
        if (memory is { WithSwapBytes: > 0 } && limits.MemoryBytes == 0)
            service.Value.ReportError(
                "conflict",
                $"{path}.memswap_limit is the total of memory and swap, but there is no mem_limit.",
                "Add mem_limit."
            );
        else if (memory is { WithSwapBytes: > 0 } && memory.WithSwapBytes < limits.MemoryBytes)
            service.Value.ReportError(
                "conflict",
                $"{path}.memswap_limit is the total of memory and swap, so it cannot be less than mem_limit.",
                "Increase memswap_limit, or remove it."
            );
    }
}
