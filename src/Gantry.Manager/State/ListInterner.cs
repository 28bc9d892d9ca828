namespace Gantry.Manager.State;

/// <summary>
/// Reuses the previous list object if the content is unchanged, so that lists can be compared by reference.
/// </summary>
internal static class ListInterner
{
    extension<T>(IReadOnlyList<T> current)
    {
        /// <returns>The previous list if both are equal.</returns>
        public IReadOnlyList<T> ReuseIfEqual(IReadOnlyList<T>? before) =>
            before is not null && current.SequenceEqual(before) ? before : current;
    }
}
