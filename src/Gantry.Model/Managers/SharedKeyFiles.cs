namespace Gantry.Model.Managers;

/// <summary>The leader's key folder, as the other managers receive it through the store.</summary>
/// <param name="Version">Raised with each change.</param>
/// <param name="Ciphertext">The files by name, encrypted with <see cref="ManagerGroup.Key"/>.</param>
public sealed record SharedKeyFiles(long Version, byte[] Ciphertext)
{
    public const string Name = "keys";
}
