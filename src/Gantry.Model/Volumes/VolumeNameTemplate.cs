using Gantry.Model.Ids;

namespace Gantry.Model.Volumes;

/// <summary>Volume names that contain <c>{{.Task.Slot}}</c>, and so stand for one volume for each slot. Pure.</summary>
public static class VolumeNameTemplate
{
    /// <summary>The only spelling that stored names have.</summary>
    public const string Slot = "{{.Task.Slot}}";

    public static bool IsTemplate(string name) => name.Contains(Slot, StringComparison.Ordinal);

    /// <summary>Returns the name of a slot's volume. Other names are returned unchanged.</summary>
    /// <param name="slot">0 for a global service: as in Swarm, the ID of its node stands for the slot.</param>
    public static string Expand(string name, int slot, NodeId? node) =>
        IsTemplate(name) ? name.Replace(Slot, slot > 0 ? $"{slot}" : $"{node}", StringComparison.Ordinal) : name;

    /// <summary>Whether <paramref name="volume"/> is this name, or what it expands to for some slot.</summary>
    public static bool Matches(string name, string volume)
    {
        var start = name.IndexOf(Slot, StringComparison.Ordinal);
        if (start < 0 || name == volume)
            return name == volume;
        var count = name.AsSpan().Count(Slot);
        var length = (volume.Length - (name.Length - (count * Slot.Length))) / count;
        if (length <= 0)
            return false;
        var slot = volume.Substring(start, length);
        return (slot.All(char.IsAsciiDigit) || RandomId.TryParse(slot, out _))
            && name.Replace(Slot, slot, StringComparison.Ordinal) == volume;
    }
}
