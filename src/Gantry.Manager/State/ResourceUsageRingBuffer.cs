using Gantry.Model.Api;

namespace Gantry.Manager.State;

/// <summary>The means of the newest steps, each of one length.</summary>
/// <param name="reach">How far back it reaches: a multiple of the step.</param>
internal sealed class ResourceUsageRingBuffer(TimeSpan step, TimeSpan reach)
{
    private const int Measures = 6;
    private const double CoresPerUnit = 1e-6;

    // Each amount is a logarithm in two bytes: up to 2^65 and off by 0.04 %, which no chart can show. A float would need
    // twice the memory. 0 stands for a step without data.
    private const double UnitsPerDoubling = 1000;

    private readonly ushort[] _means = new ushort[(int)(reach / step) * Measures];

    // The running step, whose mean changes with each sample.
    private long _current;
    private ResourceUsageSample _sum;
    private int _count;

    public TimeSpan Reach => reach;

    private int Steps => _means.Length / Measures;

    public void Add(DateTimeOffset now, ResourceUsageSample sample)
    {
        var number = NumberOf(now);
        if (number != _current)
            Begin(number);
        _sum += sample;
        _count++;
        Write(SlotOf(number), _sum / _count);
    }

    public ResourceUsageHistory Read(DateTimeOffset now, TimeSpan last)
    {
        var points = new List<ResourceUsagePoint>();
        foreach (var number in StepsOf(now, last))
        {
            if (PointOf(number) is { } point)
                points.Add(point);
        }

        return new ResourceUsageHistory((int)step.TotalSeconds, points);
    }

    /// <returns>One for each step, also for those without data.</returns>
    public IReadOnlyList<double?> Cpu(DateTimeOffset now, TimeSpan last) => [.. StepsOf(now, last).Select(number => PointOf(number)?.CpuCores)];

    private IEnumerable<long> StepsOf(DateTimeOffset now, TimeSpan last)
    {
        var newest = NumberOf(now);
        for (var number = newest - Math.Min(Steps, (int)Math.Ceiling(last / step)) + 1; number <= newest; number++)
            yield return number;
    }

    // If the clock was set back, the steps in the future would be taken for those of the day before: they are given up.
    private void Begin(long number)
    {
        if (number < _current || number - _current >= Steps)
            Array.Clear(_means);
        for (var skipped = Math.Max(_current, number - Steps) + 1; skipped <= number; skipped++)
            SlotOf(skipped).Clear();
        (_current, _sum, _count) = (number, default, 0);
    }

    /// <returns>Null for a step without data.</returns>
    private ResourceUsagePoint? PointOf(long number)
    {
        if (number > _current || number <= _current - Steps)
            return null;
        var slot = SlotOf(number);
        return slot[0] == 0
            ? null
            : new ResourceUsagePoint(
                DateTimeOffset.UnixEpoch + (step * number),
                Math.Round(Unpacked(slot[0]) * CoresPerUnit, 4),
                (long)Unpacked(slot[1]),
                Unpacked(slot[2]),
                Unpacked(slot[3]),
                Unpacked(slot[4]),
                Unpacked(slot[5]));
    }

    private static void Write(Span<ushort> slot, ResourceUsageSample mean)
    {
        slot[0] = Packed(mean.CpuCores / CoresPerUnit);
        slot[1] = Packed(mean.MemoryBytes);
        slot[2] = Packed(mean.Received);
        slot[3] = Packed(mean.Sent);
        slot[4] = Packed(mean.Read);
        slot[5] = Packed(mean.Written);
    }

    private Span<ushort> SlotOf(long number) => _means.AsSpan((int)(number % Steps) * Measures, Measures);

    private long NumberOf(DateTimeOffset now) => (now - DateTimeOffset.UnixEpoch).Ticks / step.Ticks;

    private static ushort Packed(double amount) => (ushort)Math.Min(ushort.MaxValue, 1 + Math.Round(Math.Log2(1 + Math.Max(0, amount)) * UnitsPerDoubling));

    private static double Unpacked(ushort packed) => Math.Round(Math.Pow(2, (packed - 1) / UnitsPerDoubling) - 1);
}
