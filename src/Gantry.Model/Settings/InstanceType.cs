using System.Globalization;

namespace Gantry.Model.Settings;

/// <summary>A named size for <c>gantry service create --type</c>. The amounts are both limit and reservation.</summary>
/// <param name="Cpus">Cores.</param>
public sealed record InstanceType(string Name, double Cpus, long MemoryBytes)
{
    public static IReadOnlyList<InstanceType> BuiltIn { get; } =
    [
        new("nano", 0.5, 256L << 20),
        new("micro", 1, 512L << 20),
        new("small", 1, 1L << 30),
        new("medium", 2, 2L << 30),
        new("large", 4, 4L << 30),
        new("xlarge", 8, 8L << 30),
    ];

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Name} ({Cpus} CPUs, {MemoryBytes >> 20} MiB)");
}
