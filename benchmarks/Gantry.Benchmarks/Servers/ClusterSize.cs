namespace Gantry.Benchmarks.Servers;

internal sealed record ClusterSize(int Nodes, int Services, int Tasks)
{
    public override string ToString() => $"{Nodes} nodes, {Services:#,0} services and {Tasks:#,0} tasks";
}
