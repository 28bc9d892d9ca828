namespace Gantry.Testing;

/// <summary>
/// Checks that the history of a register with unique values is linearizable.
/// source: Gibbons and Korach, Testing Shared Memories (1997), section 4
/// </summary>
internal static class LinearizabilityChecker
{
    /// <returns>Null if the history is linearizable.</returns>
    public static string? FindViolation(IEnumerable<RegisterOperation> history)
    {
        List<(long Value, long FirstEnd, long LastStart)> zones = [];
        var initial = new RegisterOperation(IsWrite: true, Value: 0, long.MinValue, long.MinValue);
        foreach (var same in history.Append(initial).GroupBy(operation => operation.Value))
        {
            if (
                same.SingleOrDefault(operation => operation.IsWrite) is not { } write
                || same.Any(operation => operation.End < write.Start)
            )
                return $"{same.Key} was read before it was written.";
            zones.Add((same.Key, same.Min(operation => operation.End), same.Max(operation => operation.Start)));
        }

        // A value precedes another if one of its operations ends before one of the other's starts. That cannot be mutual.
        zones = [.. zones.OrderBy(zone => zone.FirstEnd)];
        for (var i = 0; i < zones.Count; i++)
        {
            for (var j = i + 1; j < zones.Count && zones[j].FirstEnd < zones[i].LastStart; j++)
            {
                if (zones[i].FirstEnd < zones[j].LastStart)
                    return $"{zones[i].Value} was current both before and after {zones[j].Value}.";
            }
        }

        return null;
    }
}
