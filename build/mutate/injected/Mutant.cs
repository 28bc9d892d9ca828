using System.Collections.Concurrent;

/// <summary>The switch of the clause that is taken out. build/mutate.sh adds it to its copy of Gantry.Model.</summary>
public static class Mutant
{
    /// <summary>The number of the clause; 0 for none.</summary>
    public static int Active { get; set; }

    /// <summary>The clauses whose switch would have changed a value.</summary>
    public static ConcurrentDictionary<int, bool> Reached { get; } = [];

    public static bool IsActive(int number)
    {
        Reached[number] = true;
        return number == Active;
    }
}
