using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Model.Ids;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.UnitTests.Manager;

/// <summary>The node around a single manager, for rigs that run the manager alone.</summary>
internal sealed class HealthyMachine : IManagerMachine
{
    public static IServiceCollection AddTo(IServiceCollection services) =>
        services
            .AddSingleton(new LocalManager { Quorum = new NoQuorum() })
            .AddSingleton<IManagerMachine, HealthyMachine>();

    public double? GetDiskShare() => null;

    public string? FindEtcdBinary() => null;

    public string? FindPromotionProblem() => null;

    public string? FindLoopProblem() => null;

    public string? FindStoreProblem() => null;

    public List<string> FindOtherOptions(NodeId other, IReadOnlyDictionary<string, string> options) => [];
}
