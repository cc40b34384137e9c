package com.example;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

@SpringBootApplication
@EnableMethodSecurity
@RestController
public class Admin {
    public static void main(String[] args) {
        SpringApplication.run(Admin.class, args);
    }

    @GetMapping("/admin")
    @PreAuthorize("hasRole('admin')")
    public String get() {
        return "ok";
    }
}
