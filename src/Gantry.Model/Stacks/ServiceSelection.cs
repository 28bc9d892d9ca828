namespace Gantry.Model.Stacks;

/// <summary>The services that a deploy is limited to. All others stay as they are.</summary>
/// <param name="Names">As in the compose file. Their profiles need not be active.</param>
/// <param name="NoDependencies">Leaves out the services that they depend on.</param>
/// <param name="Except">Services to leave out, although they are named or needed.</param>
public sealed record ServiceSelection(
    IReadOnlyList<string> Names,
    bool NoDependencies = false,
    IReadOnlyList<string>? Except = null
)
{
    /// <summary>The code of the problem for a name that the files do not have.</summary>
    public const string UnknownNameCode = "undefined_service";
}
