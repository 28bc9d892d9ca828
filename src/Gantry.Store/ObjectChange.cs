using System.Diagnostics;
using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>
/// One object before and after a commit. Match it as <c>Change.Of&lt;ServiceTask&gt; { New: { } task }</c>.
/// </summary>
internal abstract record ObjectChange
{
    private ObjectChange(StoredObjectKey key) => Key = key;

    public StoredObjectKey Key { get; }

    public StoredObjectKind Kind => Key.Kind;

    /// <param name="old">The previous value, or null if the object was created.</param>
    /// <param name="new">The new value, or null if the object was removed.</param>
    internal static ObjectChange Create(object? old, object? @new) =>
        ObjectTypeRegistry
            .GetDescriptor(
                @new ?? old ?? throw new UnreachableException("A change has neither an old nor a new object.")
            )
            .CreateChange(old, @new);

    /// <param name="Old">The previous value, or null if the object was created.</param>
    /// <param name="New">The new value, or null if the object was removed.</param>
    internal sealed record Of<T>(StoredObjectKey Key, T? Old, T? New) : ObjectChange(Key)
        where T : class
    {
        /// <summary>The latest known version: the new one, or the one that was removed.</summary>
        public T Latest =>
            New ?? Old ?? throw new UnreachableException($"The change of {Key} has neither an old nor a new object.");
    }
}
