using Gantry.Model.Services;

namespace Gantry.Orchestration.Schedule;

/// <summary>An amount of a node's resources: sums and differences of reservations.</summary>
internal readonly record struct ResourceAmount(long CpuNanos, long MemoryBytes, long DiskBytes = 0)
{
    public const long NanosPerCore = 1_000_000_000;

    public static ResourceAmount operator +(ResourceAmount left, ResourceAmount right) =>
        new(left.CpuNanos + right.CpuNanos, left.MemoryBytes + right.MemoryBytes, left.DiskBytes + right.DiskBytes);

    public static ResourceAmount operator -(ResourceAmount left, ResourceAmount right) =>
        new(left.CpuNanos - right.CpuNanos, left.MemoryBytes - right.MemoryBytes, left.DiskBytes - right.DiskBytes);

    public static ResourceAmount FromReservation(ComputeResources reservation) =>
        new(reservation.CpuNanos, reservation.MemoryBytes, reservation.DiskBytes);

    public static ResourceAmount Min(ResourceAmount left, ResourceAmount right) =>
        new(
            Math.Min(left.CpuNanos, right.CpuNanos),
            Math.Min(left.MemoryBytes, right.MemoryBytes),
            Math.Min(left.DiskBytes, right.DiskBytes)
        );

    public ResourceAmount ClampToZero() => new(Math.Max(0, CpuNanos), Math.Max(0, MemoryBytes), Math.Max(0, DiskBytes));
}
