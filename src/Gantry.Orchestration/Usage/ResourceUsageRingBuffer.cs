using Gantry.Model.Api;

namespace Gantry.Orchestration.Usage;

/// <summary>Stores the mean usage for the most recent time steps, all of equal length.</summary>
/// <param name="reach">The time span that the buffer covers; a multiple of the step.</param>
internal sealed class ResourceUsageRingBuffer(TimeSpan step, TimeSpan reach)
{
    private const int Measures = 6;
    private const double CoresPerUnit = 1e-6;

    // Each amount is a logarithm in two bytes: up to 2^65 and off by 0.04 %, which no chart can show. A float would
    // need twice the memory. 0 stands for a step without data.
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
        var number = GetStepNumber(now);
        if (number != _current)
            Begin(number);
        _sum += sample;
        _count++;
        Write(GetSlot(number), _sum / _count);
    }

    public ResourceUsageHistory Read(DateTimeOffset now, TimeSpan last)
    {
        var points = new List<ResourceUsagePoint>();
        foreach (var number in EnumerateSteps(now, last))
        {
            if (GetPoint(number) is { } point)
                points.Add(point);
        }

        return new ResourceUsageHistory((int)step.TotalSeconds, points);
    }

    /// <returns>One value for each step, including steps without data.</returns>
    public IReadOnlyList<double?> ReadCpu(DateTimeOffset now, TimeSpan last) =>
        [.. EnumerateSteps(now, last).Select(number => GetPoint(number)?.CpuCores)];

    private IEnumerable<long> EnumerateSteps(DateTimeOffset now, TimeSpan last)
    {
        var newest = GetStepNumber(now);
        for (var number = newest - Math.Min(Steps, (int)Math.Ceiling(last / step)) + 1; number <= newest; number++)
            yield return number;
    }

    // If the clock was set back, the steps in the future would be taken for those of the day before: they are given up.
    private void Begin(long number)
    {
        if (number < _current || number - _current >= Steps)
            Array.Clear(_means);
        for (var skipped = Math.Max(_current, number - Steps) + 1; skipped <= number; skipped++)
            GetSlot(skipped).Clear();
        (_current, _sum, _count) = (number, default, 0);
    }

    /// <returns>Null for a step without data.</returns>
    private ResourceUsagePoint? GetPoint(long number)
    {
        if (number > _current || number <= _current - Steps)
            return null;
        var slot = GetSlot(number);
        return slot[0] == 0
            ? null
            : new ResourceUsagePoint(
                DateTimeOffset.UnixEpoch + (step * number),
                Math.Round(Unpack(slot[0]) * CoresPerUnit, 4),
                (long)Unpack(slot[1]),
                Unpack(slot[2]),
                Unpack(slot[3]),
                Unpack(slot[4]),
                Unpack(slot[5])
            );
    }

    private static void Write(Span<ushort> slot, ResourceUsageSample mean)
    {
        slot[0] = Pack(mean.CpuCores / CoresPerUnit);
        slot[1] = Pack(mean.MemoryBytes);
        slot[2] = Pack(mean.Received);
        slot[3] = Pack(mean.Sent);
        slot[4] = Pack(mean.Read);
        slot[5] = Pack(mean.Written);
    }

    private Span<ushort> GetSlot(long number) => _means.AsSpan((int)(number % Steps) * Measures, Measures);

    private long GetStepNumber(DateTimeOffset now) => (now - DateTimeOffset.UnixEpoch).Ticks / step.Ticks;

    private static ushort Pack(double amount) =>
        (ushort)Math.Min(ushort.MaxValue, 1 + Math.Round(Math.Log2(1 + Math.Max(0, amount)) * UnitsPerDoubling));

    private static double Unpack(ushort packed) => Math.Round(Math.Pow(2, (packed - 1) / UnitsPerDoubling) - 1);
}
