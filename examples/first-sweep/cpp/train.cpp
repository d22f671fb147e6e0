// Gradient descent on a quadratic; a learning rate of 0.5 reaches the minimum in one step.
#include <cstdio>
#include <cstring>
#include <string>

int main(int argc, char **argv)
{
    double lr = 0.1;
    for (int i = 1; i < argc; i++) {
        if (std::strncmp(argv[i], "--lr=", 5) == 0) {
            lr = std::stod(argv[i] + 5);
        } else {
            std::puts("usage: train [--lr=RATE]\n\n  --lr=RATE   length of a step (default: 0.1)");
            return std::strcmp(argv[i], "--help") != 0;
        }
    }
    double x = 3;
    double y = 2;
    for (int step = 1; step <= 10; step++) {
        x -= lr * 2 * x;
        y -= lr * 2 * y;
        std::printf("step=%d loss=%g\n", step, x * x + y * y);
    }
}
