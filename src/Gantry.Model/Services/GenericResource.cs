namespace Gantry.Model.Services;

/// <summary>An amount of a generic resource, which nodes count by name.</summary>
public sealed record GenericResource(string Kind, long Value);
