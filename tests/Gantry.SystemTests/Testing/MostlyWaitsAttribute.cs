namespace Gantry.SystemTests.Testing;

/// <summary>
/// Marks a class that depends on timeouts of the product, such as heartbeats and elections, and needs little CPU. It runs
/// beside others of its kind, before the classes that keep the cores busy. See <see cref="FaultsFirst"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class MostlyWaitsAttribute : Attribute;
