using System.Reflection;
using Gantry.Tests.Testing;

namespace Gantry.ClusterTests;

[Trait(Tier.Name, Tier.Core)]
public sealed class AreaTests
{
    [Fact]
    public void Every_test_has_an_area_or_a_tier()
    {
        var unassigned = typeof(AreaTests)
            .Assembly.GetExportedTypes()
            .Where(type => !type.IsDefined(typeof(TraitAttribute)))
            .SelectMany(type => type.GetMethods())
            .Where(method => method.IsDefined(typeof(FactAttribute)) && !method.IsDefined(typeof(TraitAttribute)));

        Assert.Empty(unassigned.Select(method => method.DeclaringType).Distinct());
    }
}
