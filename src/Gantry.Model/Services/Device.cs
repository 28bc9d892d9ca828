namespace Gantry.Model.Services;

/// <summary>A device of the host, with its path in the container.</summary>
/// <param name="Permissions">Any of <c>r</c>ead, <c>w</c>rite and <c>m</c>knod.</param>
public sealed record Device(string Source, string Target, string Permissions = "rwm");
