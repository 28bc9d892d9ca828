namespace Gantry.Model.Migrations;

/// <summary>
/// The <see cref="DataFormat.Version"/> that all objects of a store have. A store without this object has version 0. It
/// is a kind of its own, because builds that check no version still refuse a kind that they do not know.
/// </summary>
public sealed record StoredDataVersion(int Version)
{
    public const string Name = "data";
}
