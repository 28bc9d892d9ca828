using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Gantry.Store;

/// <summary>
/// A version of the cluster's state. Printed as <c>epoch.number</c>; users and tools treat it as one opaque token.
/// </summary>
/// <param name="Epoch">
/// Incremented when the store is restored or moved: numbers of different epochs are never compared.
/// </param>
/// <param name="Number">Incremented with every commit.</param>
internal readonly record struct ClusterRevision(long Epoch, long Number) : IComparable<ClusterRevision>
{
    public static readonly ClusterRevision None = new(0, 0);

    /// <summary>The revision of a new store, before the first write.</summary>
    public static readonly ClusterRevision First = new(1, 0);

    public ClusterRevision Next => this with { Number = Number + 1 };

    public static bool TryParse([NotNullWhen(true)] string? text, out ClusterRevision revision)
    {
        revision = None;
        var dot = text?.IndexOf('.', StringComparison.Ordinal) ?? -1;
        if (
            dot < 0
            || !TryParseNumber(text.AsSpan(0, dot), out var epoch)
            || !TryParseNumber(text.AsSpan(dot + 1), out var number)
        )
            return false;

        revision = new ClusterRevision(epoch, number);
        return true;
    }

    public bool IsAfter(ClusterRevision other) => CompareTo(other) > 0;

    public int CompareTo(ClusterRevision other) =>
        Epoch == other.Epoch ? Number.CompareTo(other.Number) : Epoch.CompareTo(other.Epoch);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Epoch}.{Number}");

    private static bool TryParseNumber(ReadOnlySpan<char> text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
