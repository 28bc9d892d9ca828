using Gantry.Wire;

namespace Gantry.Orchestration.Queries;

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

        /// <summary>Like <see cref="ReuseIfEqual"/>, for records that contain lists. Each unchanged item is reused too.</summary>
        public IReadOnlyList<T> ReuseEqualItems(IReadOnlyList<T>? before)
        {
            if (before is null or [])
                return current.ReuseIfEqual(before);

            Dictionary<string, T> known = [];
            foreach (var item in before)
                known[JsonWithoutDefaults.Write(item)] = item;
            var items = current.Select(item => known.GetValueOrDefault(JsonWithoutDefaults.Write(item), item)).ToList();
            return items.ReuseIfEqual(before);
        }
    }
}
