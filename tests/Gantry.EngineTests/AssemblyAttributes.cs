using Gantry.Testing.Docker;

[assembly: AssemblyFixture(typeof(LocalEngine))]
