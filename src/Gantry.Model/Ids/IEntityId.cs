namespace Gantry.Model.Ids;

/// <summary>Common interface of all id types, so that one JSON converter handles them all.</summary>
public interface IEntityId<TSelf> : IComparable<TSelf>
    where TSelf : struct, IEntityId<TSelf>
{
    RandomId Value { get; }

    static abstract TSelf From(RandomId value);
}
