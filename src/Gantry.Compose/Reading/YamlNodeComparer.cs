namespace Gantry.Compose.Reading;

/// <summary>Compares nodes by content, ignoring their positions.</summary>
internal static class YamlNodeComparer
{
    /// <summary>Compares two nodes. The order of a mapping's members is ignored.</summary>
    public static bool AreSame(YamlNode one, YamlNode other) =>
        one.Tag == other.Tag
        && (one, other) switch
        {
            (YamlNode.Scalar a, YamlNode.Scalar b) => a.Text == b.Text && a.Kind == b.Kind,
            (YamlNode.Sequence a, YamlNode.Sequence b) => a.Items.Count == b.Items.Count
                && a.Items.Zip(b.Items).All(p => AreSame(p.First, p.Second)),
            (YamlNode.Mapping a, YamlNode.Mapping b) => AreSame(a, b),
            _ => false,
        };

    private static bool AreSame(YamlNode.Mapping one, YamlNode.Mapping other)
    {
        if (one.Entries.Count != other.Entries.Count)
            return false;
        var others = other.Entries.ToDictionary(e => e.Key, e => e.Value, StringComparer.Ordinal);
        return one.Entries.All(e => others.TryGetValue(e.Key, out var value) && AreSame(e.Value, value));
    }
}
