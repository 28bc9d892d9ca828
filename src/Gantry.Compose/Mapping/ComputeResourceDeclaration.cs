namespace Gantry.Compose.Mapping;

/// <summary>Resource limits and reservations from one part of the file.</summary>
internal sealed class ComputeResourceDeclaration
{
    public ValueWithPosition<long>? CpuLimit { get; set; }

    public ValueWithPosition<long>? MemoryLimit { get; set; }

    public ValueWithPosition<long>? PidsLimit { get; set; }

    public ValueWithPosition<long>? CpuReservation { get; set; }

    public ValueWithPosition<long>? MemoryReservation { get; set; }
}
